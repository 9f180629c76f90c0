# SPDX-License-Identifier: Apache-2.0
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/leader_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_backlog.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_lag.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/start_offsets.cc)
