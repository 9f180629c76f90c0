# SPDX-License-Identifier: Apache-2.0
"""What is asked of each command line tool, in order, on a broker that starts empty.

A step is a title and a command as one would type it. These words are filled in: BROKER is
host:port, FILE is a file with the step's text. Where a tool has to wait until a change has come
through, `until` is what its output then matches.
"""

import dataclasses
import shlex
from collections.abc import Callable, Iterator

from tool_members import join_share_group, join_streams_group, leave_streams_group


@dataclasses.dataclass(frozen=True)
class Step:
    title: str
    command: str
    stdin: str = ""
    file: str = ""  # the content of FILE
    config: str = ""  # if any, the content of a file for --command-config
    until: str = ""  # run it again until its output matches
    ordered: bool = False  # the order of the lines is compared too
    alone: bool = False  # in a JVM of its own, which it ends itself
    lines: int = 0  # it runs on: stop it after so many lines
    runs_on: bool = False  # it runs beside the steps that follow, to the end of all
    before: Callable[[str], None] | None = None  # called with host:port before each run

    @property
    def tool(self):
        return self.command.split(maxsplit=1)[0]

    @property
    def arguments(self):
        return shlex.split(self.command)[1:]


ADDRESS = " --bootstrap-server BROKER "
RECORDS = "".join(f"k{n}|v{n}\n" for n in range(10))
KEYED = " --reader-property parse.key=true --reader-property key.separator=|"


def _topics():
    run = "topics" + ADDRESS
    yield Step("create", run + "--create --topic one --partitions 3 --config retention.ms=3600000")
    yield Step("create with defaults", run + "--create --topic defaults")
    yield Step("create assigned", run + "--create --topic assigned --replica-assignment 1,1")
    yield Step(
        "create single", run + "--create --topic single --partitions 1 --replication-factor 1"
    )
    yield Step("create exists", run + "--create --topic one")
    yield Step("create if not exists", run + "--create --topic one --if-not-exists")
    yield Step("create bad name", run + "--create --topic 'a b'")
    yield Step("create with a dot", run + "--create --topic dotted.name")
    yield Step("create colliding", run + "--create --topic dotted_name")
    yield Step("create too many replicas", run + "--create --topic two --replication-factor 2")
    yield Step("create no partitions", run + "--create --topic two --partitions 0")
    yield Step("create unknown config", run + "--create --topic two --config no.such.config=1")
    yield Step("create wrong config", run + "--create --topic two --config retention.ms=x")
    yield Step("list", run + "--list", until="dotted.name")
    yield Step("list some", run + "--list --topic 'o.*|d.*' --exclude-internal")
    yield Step("describe", run + "--describe --topic one")
    yield Step("describe all", run + "--describe")
    yield Step(
        "describe pages",
        run + "--describe --topic 'one|assigned' --partition-size-limit-per-response 1",
    )
    for kind in [
        "topics-with-overrides",
        "under-replicated-partitions",
        "unavailable-partitions",
        "under-min-isr-partitions",
        "at-min-isr-partitions",
    ]:
        yield Step(f"describe {kind}", run + f"--describe --{kind}")
    yield Step("describe unknown", run + "--describe --topic absent")
    yield Step("describe unknown if exists", run + "--describe --topic absent --if-exists")
    yield Step("describe unknown id", run + "--describe --topic-id AAAAAAAAAAAAAAAAAAAABw")
    yield Step("alter", run + "--alter --topic one --partitions 4")
    yield Step("describe altered", run + "--describe --topic one", until="PartitionCount: 4")
    yield Step("alter fewer", run + "--alter --topic one --partitions 2")
    yield Step(
        "alter assigned", run + "--alter --topic assigned --partitions 3 --replica-assignment 1,1,1"
    )
    yield Step("alter unknown", run + "--alter --topic absent --partitions 2")
    yield Step("alter unknown if exists", run + "--alter --topic absent --partitions 2 --if-exists")
    yield Step("delete", run + "--delete --topic defaults")
    yield Step("delete unknown", run + "--delete --topic absent")
    yield Step("delete unknown if exists", run + "--delete --topic absent --if-exists")
    yield Step("list after deletion", run + "--list", until=r"^(?!.*defaults)")


def _configs():
    run = "configs" + ADDRESS
    topic = "--entity-type topics --entity-name one "
    yield Step("describe topic", run + "--describe " + topic)
    yield Step("describe topic with defaults", run + "--describe --all " + topic)
    yield Step("describe topics", run + "--describe --entity-type topics")
    yield Step(
        "alter topic",
        run + "--alter --add-config retention.ms=7200000,cleanup.policy=[compact,delete] " + topic,
    )
    yield Step("describe altered topic", run + "--describe " + topic, until="7200000")
    yield Step(
        "alter topic from a file",
        run + "--alter --add-config-file FILE " + topic,
        file="flush.ms=5000\n",
    )
    yield Step("alter topic back", run + "--alter --delete-config retention.ms " + topic)
    yield Step("describe topic again", run + "--describe " + topic, until="^(?!.*7200000)")
    yield Step("alter topic to a wrong value", run + "--alter --add-config retention.ms=x " + topic)
    yield Step("alter topic unknown config", run + "--alter --add-config no.such.config=1 " + topic)
    yield Step("delete unknown config", run + "--alter --delete-config flush.messages " + topic)
    yield Step(
        "describe unknown topic", run + "--describe --entity-type topics --entity-name absent"
    )
    yield Step(
        "alter unknown topic",
        run + "--alter --entity-type topics --entity-name absent --add-config retention.ms=1",
    )
    for name in ["--entity-name 1", "--entity-default"]:
        broker = f"--entity-type brokers {name} "
        yield Step(f"describe broker {name}", run + "--describe " + broker)
        yield Step(
            f"alter broker {name}", run + "--alter --add-config log.retention.ms=5000000 " + broker
        )
        yield Step(f"describe altered broker {name}", run + "--describe " + broker, until="5000000")
        yield Step(
            f"alter broker back {name}", run + "--alter --delete-config log.retention.ms " + broker
        )
        yield Step(
            f"alter broker wrong {name}", run + "--alter --add-config log.retention.ms=x " + broker
        )
        yield Step(
            f"alter broker read only {name}",
            run + "--alter --add-config num.partitions=3 " + broker,
        )
    yield Step(
        "describe broker with defaults",
        run + "--describe --all --entity-type brokers --entity-name 1",
    )
    yield Step("describe brokers", run + "--describe --entity-type brokers")
    logger = "--entity-type broker-loggers --entity-name 1 "
    yield Step("describe loggers", run + "--describe " + logger)
    yield Step("alter logger", run + "--alter --add-config kafka.server=DEBUG " + logger)
    yield Step(
        "alter logger to a wrong level", run + "--alter --add-config kafka.server=LOUD " + logger
    )
    for kind, value, wrong in [
        ("groups", "consumer.session.timeout.ms=50000", "consumer.session.timeout.ms=1"),
        ("client-metrics", "interval.ms=5000", "interval.ms=1"),
    ]:
        entity = f"--entity-type {kind} --entity-name named "
        yield Step(f"describe {kind}", run + "--describe " + entity)
        yield Step(f"alter {kind}", run + f"--alter --add-config {value} " + entity)
        yield Step(f"describe altered {kind}", run + "--describe " + entity, until="5000")
        yield Step(f"describe all {kind}", run + f"--describe --entity-type {kind}")
        yield Step(
            f"alter {kind} to a wrong value", run + f"--alter --add-config {wrong} " + entity
        )


def _quotas():
    run = "configs" + ADDRESS
    for entity, quota in [
        ("--entity-type clients --entity-name app", "producer_byte_rate=1000000000"),
        ("--entity-type clients --entity-default", "consumer_byte_rate=1000000000"),
        ("--entity-type users --entity-name ann", "request_percentage=1000"),
        ("--entity-type users --entity-default", "controller_mutation_rate=1000000"),
        (
            "--entity-type users --entity-name ann --entity-type clients --entity-name app",
            "producer_byte_rate=2000000000,consumer_byte_rate=2000000000",
        ),
        ("--entity-type ips --entity-name 127.0.0.9", "connection_creation_rate=1000000"),
        ("--entity-type ips --entity-default", "connection_creation_rate=1000000"),
    ]:
        key = quota.partition("=")[0]
        yield Step(f"describe {entity}", run + "--describe " + entity)
        yield Step(f"alter {entity}", run + f"--alter --add-config {quota} " + entity)
        yield Step(f"describe altered {entity}", run + "--describe " + entity, until=key)
        yield Step(
            f"alter {entity} to a wrong value", run + f"--alter --add-config {key}=-1 " + entity
        )
        yield Step(f"alter {entity} unknown key", run + "--alter --add-config no_rate=1 " + entity)
    for kind in ["clients", "users", "ips"]:
        yield Step(f"describe {kind}", run + f"--describe --entity-type {kind}")
    client = "--entity-type clients --entity-name app "
    yield Step("alter client back", run + "--alter --delete-config producer_byte_rate " + client)
    yield Step("describe client again", run + "--describe " + client, until="^(?!.*byte_rate)")


def _data():
    yield Step("produce", "console-producer" + ADDRESS + "--topic one" + KEYED, stdin=RECORDS)
    yield Step(
        "produce compressed",
        "console-producer" + ADDRESS + "--topic dotted.name --compression-codec zstd",
        stdin="a\nb\nc\n",
    )
    yield Step(
        "produce to a bad name",
        "console-producer" + ADDRESS + "--topic a/b --timeout 100",
        stdin="a\n",
    )
    consume = "console-consumer" + ADDRESS
    yield Step(
        "consume",
        consume + "--topic dotted.name --from-beginning --max-messages 3 "
        "--formatter-property print.offset=true --formatter-property print.partition=true",
        ordered=True,
    )
    yield Step(
        "consume keys",
        consume + "--topic one --from-beginning --max-messages 10 --formatter-property "
        "print.key=true "
        "--formatter-property print.headers=true",
    )
    yield Step(
        "consume at an offset",
        consume + "--topic dotted.name --partition 0 --offset 1 --max-messages 2",
        ordered=True,
    )
    yield Step("consume nothing", consume + "--topic dotted.name --timeout-ms 700")
    for protocol in ["classic", "consumer"]:
        yield Step(
            f"consume in a {protocol} group",
            consume + f"--topic dotted.name --group {protocol}-group "
            f"--from-beginning --max-messages 2 --timeout-ms 20000 "
            f"--command-property group.protocol={protocol}",
            ordered=True,
        )
    yield Step(
        "consume committed offsets",
        consume + "--topic __consumer_offsets --from-beginning --timeout-ms 3000 "
        "--formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter",
    )
    get = "get-offsets" + ADDRESS
    for time in ["-1", "-2", "-4", "-5", "0", "earliest", "latest", "99999999999999"]:
        yield Step(f"at {time}", get + f"--topic dotted.name --time {time}")
    yield Step("of all", get + "--exclude-internal-topics")
    yield Step("of some", get + "--topic-partitions one:0-2,dotted.*:0")
    yield Step("of partitions", get + "--topic one --partitions 3")
    yield Step("of an unknown topic", get + "--topic absent")
    delete = "delete-records" + ADDRESS + "--offset-json-file FILE"
    for title, topic, offset in [
        ("some", "dotted.name", 1),
        ("too many", "dotted.name", 99),
        ("all", "dotted.name", -1),
        ("negative", "dotted.name", -5),
        ("of an unknown topic", "absent", 1),
    ]:
        partition = f'{{"topic":"{topic}","partition":0,"offset":{offset}}}'
        offsets = f'{{"version":1,"partitions":[{partition}]}}'
        # The Java client asks for an unknown topic without a pause, until its timeout.
        config = "request.timeout.ms=5000\ndefault.api.timeout.ms=5000" if topic == "absent" else ""
        yield Step(title, delete, file=offsets, config=config)
    yield Step("after deletion", get + "--topic dotted.name --time -2")
    yield Step("of a topic", "log-dirs" + ADDRESS + "--describe --topic-list one")
    yield Step(
        "of the broker", "log-dirs" + ADDRESS + "--describe --broker-list 1 --topic-list one,absent"
    )
    yield Step("of another broker", "log-dirs" + ADDRESS + "--describe --broker-list 7")


def _groups():
    run = "consumer-groups" + ADDRESS
    yield Step("list", run + "--list")
    yield Step("list states", run + "--list --state")
    yield Step("list stable", run + "--list --state stable")
    yield Step("list types", run + "--list --type")
    yield Step("list both", run + "--list --type consumer --state Empty")
    for group in ["classic-group", "consumer-group", "absent"]:
        for kind in [
            "--offsets",
            "--members",
            "--members --verbose",
            "--state",
            "--verbose",
            "--state --verbose",
        ]:
            yield Step(f"describe {group} {kind}", run + f"--describe --group {group} {kind}")
    yield Step("describe all", run + "--describe --all-groups")
    for group in ["classic-group", "consumer-group", "fresh-group", "absent"]:
        way = "--to-earliest" if group == "fresh-group" else "--shift-by -1"
        yield Step(
            f"reset {group}",
            run + f"--reset-offsets --group {group} --topic dotted.name {way} --execute",
        )
    for way in [
        "--to-latest",
        "--to-offset 2",
        "--to-offset 99",
        "--by-duration PT1H",
        "--to-datetime 2001-01-01T00:00:00.000",
        "--to-current",
        "--shift-by 99",
        "--to-earliest --export",
    ]:
        yield Step(
            f"reset {way}",
            run + f"--reset-offsets --group fresh-group --topic dotted.name:0 {way} --dry-run",
        )
    yield Step(
        "reset all topics",
        run + "--reset-offsets --group fresh-group --all-topics --to-latest --dry-run",
    )
    yield Step(
        "reset from a file",
        run + "--reset-offsets --group fresh-group --from-file FILE --execute",
        file="dotted.name,0,3\n",
    )
    yield Step(
        "reset an unknown topic",
        run + "--reset-offsets --group fresh-group --topic absent --to-latest --dry-run",
    )
    yield Step(
        "delete offsets",
        run + "--delete-offsets --group fresh-group --topic dotted.name --topic absent",
    )
    yield Step(
        "delete offsets of an unknown group", run + "--delete-offsets --group absent --topic one"
    )
    yield Step("valid regex", "consumer-groups --validate-regex a.*b")
    yield Step("invalid regex", "consumer-groups --validate-regex 'a(b'")
    groups = "groups" + ADDRESS
    for kind in [
        "",
        "--consumer",
        "--group-type classic",
        "--group-type consumer",
        "--protocol consumer",
        "--share",
    ]:
        yield Step(f"list {kind}", groups + f"--list {kind}")
    for protocol in ["classic", "consumer"]:
        yield Step(
            f"member of {protocol}",
            "console-consumer" + ADDRESS + f"--topic dotted.name --group {protocol}-group "
            f"--command-property group.protocol={protocol} "
            "--command-property client.id=live "
            "--command-property auto.offset.reset=earliest --from-beginning",
            runs_on=True,
        )
        for kind in ["--offsets", "--members", "--members --verbose", "--state"]:
            yield Step(
                f"describe live {protocol} {kind}",
                run + f"--describe --group {protocol}-group {kind}",
                until=r"dotted\.name[^\n]*live" if kind == "--offsets" else "live|Stable",
            )
        yield Step(
            f"reset live {protocol}",
            run + f"--reset-offsets --group {protocol}-group --all-topics --to-latest --execute",
        )
        yield Step(f"delete live {protocol}", run + f"--delete --group {protocol}-group")
        yield Step(
            f"delete offsets of live {protocol}",
            run + f"--delete-offsets --group {protocol}-group --topic dotted.name",
        )
    yield Step("delete", run + "--delete --group fresh-group --group absent")


def _cluster():
    elect = "leader-election" + ADDRESS
    yield Step("preferred", elect + "--election-type preferred --topic one --partition 0")
    yield Step("unclean", elect + "--election-type unclean --topic one --partition 0")
    yield Step("all", elect + "--election-type preferred --all-topic-partitions")
    yield Step("unknown", elect + "--election-type preferred --topic absent --partition 0")
    yield Step(
        "from a file",
        elect + "--election-type preferred --path-to-json-file FILE",
        file='{"partitions":[{"topic":"one","partition":1},{"topic":"absent","partition":2}]}',
    )
    move = "reassign-partitions" + ADDRESS
    plan = '{"version":1,"partitions":[{"topic":"%s","partition":0,"replicas":[%s]}]}'
    yield Step(
        "generate",
        move + "--generate --topics-to-move-json-file FILE --broker-list 1",
        file='{"version":1,"topics":[{"topic":"one"}]}',
    )
    yield Step(
        "generate elsewhere",
        move + "--generate --topics-to-move-json-file FILE --broker-list 7",
        file='{"version":1,"topics":[{"topic":"one"}]}',
    )
    for option in ["--execute", "--verify", "--cancel"]:
        yield Step(
            f"{option} in place",
            move + f"{option} --reassignment-json-file FILE",
            file=plan % ("one", 1),
        )
        yield Step(
            f"{option} unknown",
            move + f"{option} --reassignment-json-file FILE",
            file=plan % ("absent", 1),
        )
    yield Step(
        "--execute elsewhere",
        move + "--execute --reassignment-json-file FILE",
        file=plan % ("one", 7),
    )
    yield Step("list", move + "--list")
    features = "features" + ADDRESS
    yield Step("describe", features + "describe")
    yield Step("version mapping", features + "version-mapping --release-version 4.0")
    yield Step("dependencies", features + "feature-dependencies --feature transaction.version=2")
    for change in [
        "upgrade --feature group.version=1",
        "upgrade --release-version 4.4",
        "downgrade --release-version 4.0",
        "downgrade --feature group.version=0",
        "disable --feature group.version",
        "upgrade --feature no.such=1",
        "upgrade --feature share.version=99",
        "downgrade --release-version 3.9 --unsafe",
    ]:
        yield Step(f"{change} (dry)", features + f"{change} --dry-run")
    quorum = "metadata-quorum" + ADDRESS
    yield Step("status", quorum + "describe --status")
    yield Step("replication", quorum + "describe --replication")
    yield Step("replication for people", quorum + "describe --replication --human-readable")
    yield Step(
        "remove controller",
        quorum + "remove-controller --controller-id 7 --controller-directory-id "
        "AAAAAAAAAAAAAAAAAAAABw",
    )
    yield Step("id", "cluster cluster-id" + ADDRESS)
    yield Step("endpoints", "cluster list-endpoints" + ADDRESS)
    yield Step(
        "endpoints with fenced", "cluster list-endpoints" + ADDRESS + "--include-fenced-brokers"
    )
    yield Step("unregister another", "cluster unregister --id 7" + ADDRESS)
    for controller in ["7", "1"]:
        yield Step(
            f"unregister controller {controller}",
            f"cluster unregister-controller --id {controller}" + ADDRESS,
        )
    yield Step("all", "broker-api-versions" + ADDRESS)
    metrics = "client-metrics" + ADDRESS
    yield Step("list", metrics + "--list")
    yield Step(
        "alter",
        metrics + "--alter --name m1 --interval 10000 --metrics org.apache.kafka. --match "
        "client_id=a.*",
    )
    yield Step("alter to a wrong value", metrics + "--alter --name m2 --interval 1")
    yield Step("describe", metrics + "--describe --name m1", until="10000")
    yield Step("describe all", metrics + "--describe")
    yield Step("describe unknown", metrics + "--describe --name absent")
    yield Step("delete", metrics + "--delete --name m1")
    yield Step("delete unknown", metrics + "--delete --name absent")
    yield Step("list after deletion", metrics + "--list", until="^(?!.*m1)")


def _load():
    yield Step("create load", "topics" + ADDRESS + "--create --topic load --partitions 1")
    yield Step(
        "load",
        "producer-perf-test" + ADDRESS + "--topic load --num-records 1000 --record-size 100 "
        "--throughput -1",
    )
    yield Step(
        "load", "consumer-perf-test" + ADDRESS + "--topic load --num-records 500 --timeout 20000"
    )
    yield Step(
        "verifiable",
        "verifiable-producer" + ADDRESS + "--topic single --max-messages 20 --value-prefix 3",
        alone=True,
    )
    for protocol in ["classic", "consumer"]:
        yield Step(
            f"{protocol}",
            "verifiable-consumer" + ADDRESS + f"--topic single --group-id "
            f"verifiable-{protocol} "
            f"--max-messages 20 --group-protocol {protocol} --reset-policy earliest",
            lines=4,
        )
    yield Step(
        "there and back",
        "e2e-latency" + ADDRESS + "--topic dotted.name --num-records 20 --producer-acks 1 "
        "--record-size 10",
    )
    yield Step(
        "one report",
        "replica-verification --broker-list BROKER --topics-include single "
        "--report-interval-ms 100",
        lines=2,
    )


def _moves():
    """The output and the input checks of the tools that move replicas, leaders and voters."""
    move = "reassign-partitions" + ADDRESS
    planned = move + "--reassignment-json-file FILE "
    entry = '{"topic":"one","partition":%d,"replicas":%s}'
    first = entry % (0, "[1]")
    elsewhere = entry % (0, '[1],"log_dirs":["/absent"]')
    for title, options, entries in [
        ("throttled", "--execute --throttle 9000 --replica-alter-log-dirs-throttle 8000", first),
        ("throttles stay", "--verify --preserve-throttles", first),
        ("other replicas", "--verify --preserve-throttles", entry % (0, "[2,1]")),
        ("nothing to cancel", "--cancel --preserve-throttles", first),
        ("two", "--execute --additional", entry % (1, "[1]") + "," + first),
        ("same factor", "--execute --disallow-replication-factor-change", first),
        ("no such directory", "--execute", elsewhere),
        ("another directory", "--verify", elsewhere),
        ("no partitions", "--execute", ""),
        ("no such partition", "--execute", entry % (99, "[1]")),
        ("partition twice", "--execute", first + "," + first),
        ("replica twice", "--execute", entry % (0, "[1,1]")),
        ("too few directories", "--execute", entry % (0, '[1],"log_dirs":[]')),
        ("two actions", "--execute --verify", first),
        ("an option too many", "--verify --throttle 1", first),
    ]:
        yield Step(title, planned + options, file=f'{{"partitions":[{entries}]}}', ordered=True)
    yield Step("no file", move + "--execute")
    yield Step("no broker", "reassign-partitions --list")
    for brokers, topic in [("1,1", "one"), ("x", "one"), ("1", "absent")]:
        yield Step(
            f"generate {topic} on {brokers}",
            move + f"--generate --topics-to-move-json-file FILE --broker-list {brokers}",
            file=f'{{"topics":[{{"topic":"{topic}"}}]}}',
        )
    elect = "leader-election" + ADDRESS + "--election-type PREFERRED "
    for options in [
        "",
        "--topic one",
        "--all-topic-partitions --partition 0",
        "--all-topic-partitions --admin.config FILE",
        "--path-to-json-file FILE",
    ]:
        yield Step(f"options {options}", elect + options, file="{}")
    yield Step("no type", "leader-election --all-topic-partitions")
    quorum = "metadata-quorum" + ADDRESS
    yield Step("add without a file", quorum + "add-controller")
    for file in ["", "node.id=-1", "node.id=4", "node.id=4\nprocess.roles=controller"]:
        yield Step(f"add with {file!r}", quorum + "--command-config FILE add-controller", file=file)


def _mistakes():
    """What a tool refuses before it asks a broker, and what it says of itself."""
    for title, command in [
        ("no action", "topics" + ADDRESS),
        ("two actions", "topics" + ADDRESS + "--list --describe"),
        ("no broker", "topics --list"),
        ("no topic", "topics" + ADDRESS + "--create"),
        ("unknown option", "topics" + ADDRESS + "--lst"),
        ("no value", "topics --list --bootstrap-server"),
        ("a word for a number", "topics" + ADDRESS + "--create --topic a --partitions x"),
        ("an option too many", "topics" + ADDRESS + "--list --partitions 3"),
        ("topic twice", "topics" + ADDRESS + "--create --topic a --topic b"),
        ("wrong config", "topics" + ADDRESS + "--create --topic a --config x"),
        ("wrong address", "topics --list --bootstrap-server nowhere"),
        ("no action", "configs" + ADDRESS + "--entity-type topics"),
        ("no type", "configs" + ADDRESS + "--describe"),
        ("unknown type", "configs" + ADDRESS + "--describe --entity-type zorks"),
        ("no name", "configs" + ADDRESS + "--alter --entity-type topics --add-config a=1"),
        ("no change", "configs" + ADDRESS + "--alter --topic one"),
        ("half a config", "configs" + ADDRESS + "--alter --topic one --add-config a"),
        ("no topic", "console-producer" + ADDRESS),
        ("no broker", "console-producer --topic one"),
        ("old names", "console-producer" + ADDRESS + "--topic one --property parse.key=false"),
        ("no topic", "console-consumer" + ADDRESS),
        ("an offset alone", "console-consumer" + ADDRESS + "--topic one --offset 3"),
        ("wrong offset", "console-consumer" + ADDRESS + "--topic one --partition 0 --offset x"),
        (
            "two groups",
            "console-consumer" + ADDRESS + "--topic one --group a --command-property group.id=b",
        ),
        (
            "old names",
            "console-consumer"
            + ADDRESS
            + "--topic one --from-beginning --max-messages 1 --property print.key=true",
        ),
        ("no group", "consumer-groups" + ADDRESS + "--describe"),
        ("two views", "consumer-groups" + ADDRESS + "--describe --group a --state --members"),
        ("a view alone", "consumer-groups" + ADDRESS + "--list --members"),
        (
            "no scenario",
            "consumer-groups" + ADDRESS + "--reset-offsets --group a --topic one --dry-run",
        ),
        (
            "no scope",
            "consumer-groups" + ADDRESS + "--reset-offsets --group a --to-latest --dry-run",
        ),
        ("wrong time", "get-offsets" + ADDRESS + "--time soon"),
        ("wrong partitions", "get-offsets" + ADDRESS + "--partitions x"),
        ("no file", "delete-records" + ADDRESS),
        ("no broker", "broker-api-versions"),
        ("no broker", "acls --list"),
        ("no resource", "acls" + ADDRESS + "--add --allow-principal User:a"),
        (
            "wrong operation",
            "acls"
            + ADDRESS
            + "--add --allow-principal User:a --topic one --operation IdempotentWrite",
        ),
        ("list", "acls" + ADDRESS + "--list"),
        ("add", "acls" + ADDRESS + "--add --allow-principal User:a --topic one"),
    ]:
        yield Step("mistake: " + title, command, stdin="")


def _transactions():
    run = "transactions" + ADDRESS
    yield Step("list", run + "list")
    yield Step("list long ones", run + "list --duration-filter 1000")
    yield Step("list by a pattern", run + "list --transactional-id-pattern 'a.*'")
    yield Step("describe unknown", run + "describe --transactional-id absent")
    yield Step("producers", run + "describe-producers --topic dotted.name --partition 0")
    yield Step(
        "producers of a broker",
        run + "describe-producers --topic dotted.name --partition 0 --broker-id 1",
    )
    yield Step("abort nothing", run + "abort --topic dotted.name --partition 0 --start-offset 0")
    yield Step("abort without an offset", run + "abort --topic dotted.name --partition 0")
    yield Step(
        "abort without an epoch", run + "abort --topic dotted.name --partition 0 --producer-id 7"
    )
    yield Step("hanging", run + "find-hanging --topic dotted.name")
    yield Step("hanging on a broker", run + "find-hanging --broker-id 1")
    yield Step("hanging anywhere", run + "find-hanging")
    yield Step("hanging in a partition", run + "find-hanging --partition 1 --broker-id 1")
    yield Step("terminate", run + "forceTerminateTransaction --transactionalId absent")


GROUP_VIEWS = [
    view + more for view in ("--offsets", "--members", "--state") for more in ("", " --verbose")
]


def _each(run: str, *options: str, before: Callable[[str], None] | None = None) -> Iterator[Step]:
    """Steps whose titles are their options."""
    for one in options:
        yield Step(("live " if before else "") + one, run + one, before=before)


def _share_consumer() -> Iterator[Step]:
    yield Step("create jobs", "topics" + ADDRESS + "--create --topic jobs --partitions 1")
    yield Step("produce jobs", "console-producer" + ADDRESS + "--topic jobs" + KEYED, stdin=RECORDS)
    groups = "share-groups" + ADDRESS
    for group in ("workers", "picky", "busy"):
        yield from _each(
            groups, f"--reset-offsets --group {group} --topic jobs --to-earliest --execute"
        )
    run = "console-share-consumer" + ADDRESS
    take = run + "--topic jobs --max-messages 10 --timeout-ms 60000 --formatter-property "
    yield Step("accept", take + "print.delivery=true --group workers", ordered=True)
    yield Step("reject", take + "print.key=true --group picky --reject", ordered=True)
    for group in ("workers", "picky"):
        yield Step(f"{group} are done", groups + f"--describe --group {group}", until=r" 0\s*$")
    yield Step("all have left", groups + "--list --state", until="^(?!.*Stable)")
    yield from _each(run, "--group workers", "--topic jobs --reject --release")


def _share_groups() -> Iterator[Step]:
    run = "share-groups" + ADDRESS
    yield from _each(
        run,
        *(f"--describe --group busy {view}" for view in GROUP_VIEWS),
        "--list",
        "--list --state stable",
        "--reset-offsets --group busy --all-topics --to-latest --execute",
        "--delete-offsets --group busy --topic jobs",
        "--delete --group busy",
        before=join_share_group,
    )
    reset = "--reset-offsets --group idle "
    yield from _each(
        run,
        reset + "--topic jobs:0 --to-offset 4 --execute",
        *(f"--describe --group idle {view}" for view in GROUP_VIEWS),
        "--describe --group absent",
        reset + "--all-topics --to-latest --dry-run",
        reset + "--topic jobs --to-current --dry-run --export",
        reset + "--topic jobs --to-offset 99 --dry-run",
        reset + "--topic jobs --to-datetime 2001-01-01T00:00:00.000 --dry-run",
        reset + "--topic jobs --to-latest",
        reset + "--topic jobs --dry-run",
        reset + "--to-latest --dry-run",
        "--list --describe",
        "--describe",
        "--delete-offsets --group idle",
    )
    yield Step("reset from a file", run + reset + "--from-file FILE --execute", file="jobs,0,3\n")
    yield from _each(
        run,
        "--delete-offsets --group idle --topic jobs --topic absent",
        "--delete-offsets --group absent --topic jobs",
        "--describe --group idle",
        "--delete --group idle",
        "--delete --group absent",
    )


def _streams_groups() -> Iterator[Step]:
    run = "streams-groups" + ADDRESS
    changelog = "--create --topic app-counts-changelog --partitions 1"
    yield Step("create a changelog", "topics" + ADDRESS + changelog)
    no_delay = "--alter --group app --add-config streams.initial.rebalance.delay.ms=0"
    yield Step("alter a streams group", "configs" + ADDRESS + no_delay)
    reset = "--reset-offsets --group app "
    yield from _each(
        run,
        *(f"--describe --group app {view}" for view in [*GROUP_VIEWS, "--topology"]),
        "--list",
        "--list --state",
        reset + "--all-input-topics --to-latest --execute",
        "--delete-offsets --group app --input-topic jobs",
        "--delete --group app",
        before=join_streams_group,
    )
    application = f"streams-application-reset{ADDRESS}--application-id app --dry-run"
    yield Step("with a streams member", application, before=join_streams_group)
    yield Step("list empty", run + "--list --state empty", before=leave_streams_group)
    yield from _each(
        run,
        reset + "--input-topic jobs:0 --to-offset 4 --execute",
        *(f"--describe --group app {view}" for view in ("--verbose", "--members", "--state")),
        "--describe --group absent",
        reset + "--input-topic app-counts-changelog --to-latest --dry-run",
        reset + "--all-input-topics --shift-by -1 --dry-run",
        reset + "--input-topic jobs --by-duration PT1H --dry-run --export",
        reset + "--input-topic jobs --to-latest",
        reset + "--to-latest --dry-run",
        "--list --describe",
        "--describe",
        "--delete-offsets --group app --all-input-topics",
        "--delete --group app --delete-all-internal-topics",
        "--delete --group absent",
    )
    yield Step("list without the changelog", "topics" + ADDRESS + "--list --topic 'jobs|app-.*'")


def _application_reset() -> Iterator[Step]:
    run = "streams-application-reset" + ADDRESS + "--application-id sums "
    for topic in ("sums-in", "sums-a-changelog", "sums-b-repartition", "sumsx-a-changelog"):
        yield Step(f"create {topic}", f"topics{ADDRESS}--create --topic {topic} --partitions 1")
    yield Step("fill sums-in", f"console-producer{ADDRESS}--topic sums-in", stdin="a\nb\nc\nd\n")
    source = "--input-topics sums-in "
    yield from _each(
        run,
        "--internal-topics sums-in",
        "--input-topics sums-a-changelog --dry-run",
        "--internal-topics sums-b-repartition",
        source + "--shift-by -1",
        source + "--to-offset 9 --dry-run",
        source + "--shift-by -1 --force",
        source + "--shift-by -9",
        source + "--to-latest",
        source + "--by-duration PT1H",
        source + "--to-datetime 2999-01-01T00:00:00.000",
        source + "--to-datetime soon",
        source + "--to-latest --to-earliest",
        "--input-topics sums-in,absent",
        "--intermediate-topics sums-in,absent",
    )
    yield Step("from a file", run + source + "--from-file FILE", file="sums-in,0,1\n")
    yield Step("old option", run + source + "--shift-by 1 --config-file FILE", file="client.id=a\n")
    yield Step("list after the reset", "topics" + ADDRESS + "--list --topic 'sums.*'")


STEPS = [*_topics(), *_configs(), *_quotas(), *_data(), *_groups(), *_cluster(), *_load()]
# Of the tools that Gneiss has too.
NATIVE_STEPS = [*_transactions(), *_moves(), *_mistakes()]
NATIVE_STEPS += [*_share_consumer(), *_share_groups(), *_streams_groups(), *_application_reset()]
