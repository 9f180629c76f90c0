# SPDX-License-Identifier: Apache-2.0
# What scripts take from the libraries of Bitnami's image before they go on by its setup.sh and
# run.sh: the other names are links to this file.
info() { echo "$*" >&2; }
warn() { info "$@"; }
error() { info "$@"; }
debug() { :; }
print_welcome_page() { :; }
kafka_env() { :; }
is_empty_value() { [ -z "${1:-}" ]; }
is_boolean_yes() { printf '%s\n' "${1:-}" | grep -qixE '1|yes|true'; }
am_i_root() { [ "$(id -u)" = 0 ]; }
# FILE KEY VALUE. The last line for a key counts.
kafka_common_conf_set() { printf '\n%s=%s\n' "$2" "$3" >>"$1"; }
kafka_server_conf_set() { kafka_common_conf_set "$KAFKA_CONF_FILE" "$@"; }
kafka_producer_consumer_conf_set() {
  for role in producer consumer; do kafka_common_conf_set "$KAFKA_CONF_DIR/$role.properties" "$@"; done
}
export KAFKA_HOME=/opt/bitnami/kafka KAFKA_VOLUME_DIR=/bitnami/kafka
export KAFKA_BASE_DIR=$KAFKA_HOME KAFKA_CONF_DIR=$KAFKA_HOME/config KAFKA_DATA_DIR=$KAFKA_VOLUME_DIR/data
export KAFKA_CONF_FILE=$KAFKA_CONF_DIR/server.properties KAFKA_CERTS_DIR=$KAFKA_CONF_DIR/certs
export KAFKA_INITSCRIPTS_DIR=/docker-entrypoint-initdb.d
: "${KAFKA_MOUNTED_CONF_DIR:=$KAFKA_VOLUME_DIR/config}"
