# Who may do what: Kafka's ACLs, as its StandardAuthorizer reads them.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/access.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/access_rules.cc)

gneiss_test(authorizer_test
  SOURCES access_rules_test.cc
  DEPS gneiss_server)
