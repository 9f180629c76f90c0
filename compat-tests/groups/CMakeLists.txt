# SPDX-License-Identifier: Apache-2.0
# The member on librdkafka; clients.py starts it.
gneiss_test_program(compat_group_member LONG
  SOURCES member.cc ../librdkafka/client.cc
  DEPS glog::glog Threads::Threads ${GNEISS_RDKAFKA})
