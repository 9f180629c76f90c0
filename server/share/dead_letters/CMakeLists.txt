# SPDX-License-Identifier: Apache-2.0
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/dead_letter_batch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/dead_letter_producer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/dead_letter_queue.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/internal_dead_letters.cc)

gneiss_test(dead_letters_test SOURCES dead_letters_test.cc DEPS gneiss_server_testing)
