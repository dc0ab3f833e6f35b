# Two sites with two brokers each. Two of the three controllers are in the north.
x-common: &common
  KAFKA_CONTROLLER_QUORUM_VOTERS: 101@north-c1:9093,102@north-c2:9093,103@south-c1:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_DEFAULT_REPLICATION_FACTOR: 4
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 4
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 4
  KAFKA_MIN_INSYNC_REPLICAS: 2
x-broker: &broker { <<: *common, KAFKA_PROCESS_ROLES: broker, KAFKA_LISTENERS: 'PLAINTEXT://:9092' }
x-controller: &controller { <<: *common, KAFKA_PROCESS_ROLES: controller, KAFKA_LISTENERS: 'CONTROLLER://:9093' }
services:
  north-b1:
    image: apache/kafka:4.1.0
    environment: { <<: *broker, KAFKA_NODE_ID: 1, KAFKA_BROKER_RACK: north }
  north-b2:
    image: apache/kafka:4.1.0
    environment: { <<: *broker, KAFKA_NODE_ID: 2, KAFKA_BROKER_RACK: north }
  south-b1:
    image: apache/kafka:4.1.0
    environment: { <<: *broker, KAFKA_NODE_ID: 3, KAFKA_BROKER_RACK: south }
  south-b2:
    image: apache/kafka:4.1.0
    environment: { <<: *broker, KAFKA_NODE_ID: 4, KAFKA_BROKER_RACK: south }
  north-c1:
    image: apache/kafka:4.1.0
    environment: { <<: *controller, KAFKA_NODE_ID: 101, KAFKA_BROKER_RACK: north }
  north-c2:
    image: apache/kafka:4.1.0
    environment: { <<: *controller, KAFKA_NODE_ID: 102, KAFKA_BROKER_RACK: north }
  south-c1:
    image: apache/kafka:4.1.0
    environment: { <<: *controller, KAFKA_NODE_ID: 103, KAFKA_BROKER_RACK: south }
