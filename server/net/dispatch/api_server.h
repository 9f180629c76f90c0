// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/clock.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

class Broker;
class ClientQuotas;
class Controller;
class MetadataSource;
class WorkQueues;

// ApiServer is what brokers and controllers have in common: all that connections need, and the
// handlers of the APIs that both serve.
// Threads: any, once it accepts connections.
class ApiServer {
 public:
  virtual ~ApiServer() = default;

  virtual const BrokerConfig& config() const = 0;
  virtual Clock& clock() const = 0;
  virtual MetadataSource& metadata() const = 0;
  virtual Controller& controller() const = 0;
  virtual ClientQuotas& quotas() const = 0;
  virtual WorkQueues& queues() const = 0;
  virtual Broker* AsBroker() { return nullptr; }  // null: it is a controller
};

}  // namespace gneiss::server
