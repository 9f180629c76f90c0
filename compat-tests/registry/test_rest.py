# SPDX-License-Identifier: Apache-2.0
"""The routes, parameters, media types and errors of the REST API."""

import contextlib
import hashlib
import json
import uuid

from registry_case import MEDIA_TYPE, RegistryCase, avro_record

V1, V2 = avro_record("a"), avro_record("a", "b")
REGISTER = "POST /subjects/s/versions"


class RestTest(RegistryCase):
    def setUp(self) -> None:
        self.start_registry()

    def test_a_schema_is_found_by_version_id_guid_and_text(self) -> None:
        guid = str(uuid.UUID(bytes=hashlib.md5(V1.encode()).digest()))
        content = {"version": 1, "guid": guid, "schemaType": "AVRO", "schema": V1}
        request = {"schema": f" {V1} ", "id": -1, "version": 0, "metadata": None, "other": 1}
        self.assertEqual(self.call(REGISTER, request), {"id": 1, **content})
        entry = self.call("POST /subjects/s", request)
        by_id = {"subject": "s", "ts": entry["ts"], "deleted": False, **content}
        self.assertEqual(entry, {"id": 1, **by_id})
        for version in ("1", "latest", "-1", "1/?other=1&other=2"):
            self.assertEqual(self.call(f"GET /subjects/s/versions/{version}"), entry)
        self.assertEqual(self.call("GET /schemas/ids/1?fetchMaxId=False"), by_id)
        self.assertEqual(self.call("GET /schemas/ids/1?fetchMaxId=True")["maxId"], 1)
        self.assertEqual(self.call(f"GET /schemas/guids/{guid}"), by_id)
        self.assertEqual(self.call(f"GET /schemas/guids/{guid}/ids"), [{"context": ".", "id": 1}])
        self.assertEqual(self.call("GET /schemas/ids/1/versions"), [{"subject": "s", "version": 1}])
        for path in ("/schemas/ids/1", "/subjects/s/versions/1"):
            self.assertEqual(self.send(f"GET {path}/schema").text, V1)
        self.assertEqual(self.broker.stop(), 0)

    def test_the_server_describes_itself(self) -> None:
        self.assertEqual(self.call("GET /"), {})
        self.assertCountEqual(self.call("GET /schemas/types"), ["AVRO", "JSON", "PROTOBUF"])
        self.assertEqual(self.call("GET /associations/resources/-/orders"), [])
        self.assertRegex(self.call("GET /v1/metadata/version")["version"], r"^\d+\.\d+")
        cluster = self.call("GET /v1/metadata/id")["scope"]["clusters"]["kafka-cluster"]
        self.assertEqual(len(cluster), 22)

    def test_errors_have_confluents_codes(self) -> None:
        self.register("s", V1)
        too_large = json.dumps({"type": "int", "note": "a" * 1_100_000})
        for code, line, body in (
            (400, REGISTER, b"{"),
            (400, REGISTER, b"[" * 100_000),
            (400, "GET /subjects/%zz", None),
            (400, "GET /subjects?limit=x", None),
            (404, "GET /nothing", None),
            (404, "GET /schemas/ids/x", None),
            (405, "PUT /subjects", None),
            (422, REGISTER, None),
            (40401, "GET /subjects/t/versions", None),
            (40401, "POST /subjects/t", {"schema": V1}),
            (40401, "DELETE /config/s", None),
            (40402, "GET /subjects/s/versions/2/referencedby", None),
            (40402, "POST /compatibility/subjects/t/versions/1", {"schema": V1}),
            (40403, "GET /schemas/ids/2", None),
            (40403, "GET /schemas/guids/x", None),
            (40403, "POST /subjects/s", {"schema": V2}),
            (40405, "DELETE /subjects/s?permanent=true", None),
            (40407, "DELETE /subjects/s/versions/1?permanent=true", None),
            (40408, "GET /config/s", None),
            (40409, "GET /mode/s", None),
            (40901, REGISTER, {"schema": '"int"'}),
            (42201, "POST /subjects/t/versions", {}),
            (42201, REGISTER, {"schema": V1, "schemaType": "XML"}),
            (42202, "GET /subjects/s/versions/0", None),
            (42202, "GET /subjects/s/versions/2147483648", None),
            (42203, "PUT /config", {"compatibility": "SOME"}),
            (42204, "PUT /mode", {"mode": "SOME"}),
            (42205, "PUT /mode", {"mode": "IMPORT"}),
            (42208, "POST /subjects/__GLOBAL/versions", {"schema": V1}),
            (42209, "POST /subjects/t/versions", {"schema": too_large}),
            (42209, REGISTER, b" " * 5_000_000),
        ):
            with self.subTest(line, code=code):
                self.assert_error(code, line, body)

    def test_media_types(self) -> None:
        for accept, expected in (
            ("text/html, image/gif, *; q=.2, */*; q=.2", MEDIA_TYPE),
            (f"application/json, {MEDIA_TYPE}", MEDIA_TYPE),
            ("Application/JSON", "application/json"),
        ):
            response = self.send("GET /subjects", headers={"Accept": accept})
            self.assertEqual((response.status, response.headers["Content-Type"]), (200, expected))
        for accept in ("text/html", "application/json;q=0"):
            self.assert_error(406, "GET /subjects", headers={"Accept": accept})
        for sent, status in (
            ("", 200),
            ("application/json; charset=utf-8", 200),
            ("application/octet-stream", 200),
            ("application/x-www-form-urlencoded", 415),
        ):
            response = self.send(REGISTER, {"schema": V1}, headers={"Content-Type": sent})
            self.assertEqual(response.status, status, sent)

    def test_lists_are_filtered_and_paged(self) -> None:
        subjects = ["a/b.proto", "b +%?é", "c"]
        for subject in subjects:
            self.register(subject, V1)
        self.register("c", V2)
        self.assertEqual(self.call("GET /subjects?limit=-1"), subjects)
        self.assertEqual(self.call("GET /schemas/ids/1/subjects?offset=1&limit=1"), subjects[1:2])
        self.assertEqual(self.call("GET /subjects?subjectPrefix=a%2F"), subjects[:1])
        self.assertEqual([s["id"] for s in self.call("GET /schemas")], [1, 1, 1, 2])
        self.assertEqual([s["id"] for s in self.call("GET /schemas?latestOnly=true")], [1, 1, 2])

    def test_deletes_and_references(self) -> None:
        self.register("s", V1)
        self.register("s", V2)
        self.register(
            "t", '["Order"]', references=[{"name": "Order", "subject": "s", "version": 1}]
        )
        self.assertEqual(self.call("GET /subjects/s/versions/1/referencedby"), [3])
        self.assert_error(42206, "DELETE /subjects/s")
        self.assertEqual(self.call("DELETE /subjects/s/versions/latest"), 2)
        self.assert_error(40406, "DELETE /subjects/s/versions/2")
        for flag, versions in (
            ("deleted", [1, 2]),
            ("deletedOnly", [2]),
            ("deletedAsNegative", [1, -2]),
        ):
            self.assertEqual(self.call(f"GET /subjects/s/versions?{flag}=true"), versions)
        self.assertTrue(self.call("POST /subjects/s?deleted=true", {"schema": V2})["deleted"])
        self.assertEqual(self.call("DELETE /subjects/t"), [1])
        self.assert_error(40404, "DELETE /subjects/t")
        self.assertEqual(self.call("GET /subjects?deletedOnly=true"), ["t"])
        self.assertEqual(self.call("DELETE /subjects/t?permanent=true"), [1])
        self.assert_error(40403, "GET /schemas/ids/3")

    def test_compatibility_follows_the_config(self) -> None:
        self.register("s", avro_record("amount"))
        line = "POST /compatibility/subjects/s/versions"
        changed = {"schema": avro_record("amount").replace('"int","default":0', '"string"')}
        self.assertEqual(self.call(f"{line}/latest", changed), {"is_compatible": False})
        self.assertIn("amount", str(self.call(f"{line}?verbose=true", changed)["messages"]))
        self.assert_error(42201, line, {"schema": "{"})
        self.assertFalse(self.call(f"{line}?verbose=true", {"schema": "{"})["is_compatible"])
        update = {"compatibility": "NONE"}
        self.assertEqual(self.call("PUT /config/s", update), update)
        self.assertEqual(self.call(line, changed), {"is_compatible": True})
        self.assertEqual(self.call("DELETE /config/s"), {"compatibilityLevel": "NONE"})
        self.assertEqual(
            self.call("GET /config/s?defaultToGlobal=true"), {"compatibilityLevel": "BACKWARD"}
        )

    def test_import_mode_keeps_ids(self) -> None:
        self.register("s", V1)
        self.assertEqual(
            self.call("PUT /mode/s?force=true", {"mode": "IMPORT"}), {"mode": "IMPORT"}
        )
        self.assertEqual(self.register("s", V2, id=70, version=7), 70)
        self.assertEqual(self.call("DELETE /mode/s"), {"mode": "IMPORT"})
        self.assertEqual(self.call("GET /mode/s?defaultToGlobal=true"), {"mode": "READWRITE"})

    def test_a_context_in_the_path_qualifies_every_route(self) -> None:
        self.register("s", V1)
        self.assertEqual(
            self.call("POST /contexts/.c/subjects/s/versions", {"schema": V2})["id"], 1
        )
        self.assertEqual(self.call("GET /contexts"), [".", ".c"])
        self.assertEqual(self.call("GET /subjects"), [":.c:s", "s"])
        self.assertEqual(self.call("GET /contexts/c/subjects"), [":.c:s"])
        self.assertEqual(self.call("GET /contexts/./subjects"), ["s"])
        self.assertEqual(self.call("GET /contexts/:.c:/schemas/ids/1")["schema"], V2)
        self.call("PUT /contexts/.c/config", {"compatibility": "FULL"})
        self.assertEqual(self.call("GET /config/:.c:"), {"compatibilityLevel": "FULL"})
        self.assertEqual(self.call("GET /contexts/./config"), {"compatibilityLevel": "BACKWARD"})
        self.assert_error(42211, "DELETE /contexts/.c")
        self.call("DELETE /subjects/:.c:s")
        self.call("DELETE /subjects/:.c:s?permanent=true")
        self.assertEqual(self.send("DELETE /contexts/.c").status, 204)

    def test_metadata_is_searched_by_repeated_parameters(self) -> None:
        for minor in "12":
            self.register("s", V1, metadata={"properties": {"major": "1", "minor": minor}})
        line = "GET /subjects/s/metadata?key=major&value=1"
        self.assertEqual(self.call(line)["version"], 2)
        self.assertEqual(self.call(f"{line}&key=minor&value=1")["version"], 1)

    def test_format_and_normalize(self) -> None:
        self.register("s", 'syntax = "proto3"; message M { int32 a = 1; }', schemaType="PROTOBUF")
        serialized = self.call("GET /schemas/ids/1?format=serialized")["schema"]
        self.assertNotIn(" ", serialized)
        self.assertEqual(self.register("s", serialized, schemaType="PROTOBUF"), 1)
        request = {"schemaType": "JSON", "schema": '{"type":"string","title":"T"}'}
        normalized = self.call("POST /subjects/j/versions?normalize=true", request)["schema"]
        self.assertEqual(normalized, '{"title":"T","type":"string"}')

    def test_200_connections_register_at_once_with_chunked_bodies(self) -> None:
        connections = [self.enterContext(contextlib.closing(self.connect())) for _ in range(200)]
        for n, connection in enumerate(connections):
            body = json.dumps({"schema": avro_record(f"f{n % 10}")}).encode()
            connection.request("POST", "/subjects/s/versions", iter([body[:9], body[9:]]))
        ids = [json.load(connection.getresponse())["id"] for connection in connections]
        self.assertCountEqual(ids[:10], range(1, 11))
        self.assertEqual(ids, ids[:10] * 20)
