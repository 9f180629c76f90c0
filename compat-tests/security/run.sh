#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Passwords and certificates, right and wrong; starts the broker of COMPAT_BROKER itself.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/requirements.txt")
cd "$here"
if [ $# -eq 0 ]; then
  set -- test_clients
  # The others have flags of Gneiss.
  case $COMPAT_BROKER in
    *run_kafka.py*) ;;
    *) set -- "$@" test_security test_page test_admin_tools \
      test_authorization test_sasl test_oauth test_tls test_http test_exposure test_client_files \
      test_token_endpoint test_revocation test_start_checks ;;
  esac
fi
exec "$python" -m harness.unit "$@"
