# Which topics are linked to the upstream cluster: their creation, partitions, configs and promotion.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/copy_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/linked_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/promotions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/topic_refresher.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/topic_sync.cc)

gneiss_test(linked_topics_test
  SOURCES copy_plan_test.cc linked_topics_test.cc
  DEPS gneiss_server_testing)
