services:
  kafka:
    image: apache/kafka:4.1.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1

  orders:
    build: ./orders
    restart: always
    ports: ['127.0.0.1:8080:8080']
    environment:
      PORT: 8080
      KAFKA_BROKERS: kafka:9092
      DATABASE_URL: postgresql://postgres:postgres@orders-db:5432/orders
    depends_on: [kafka, orders-db]

  orders-db:
    image: postgres:17
    environment: { POSTGRES_DB: orders, POSTGRES_PASSWORD: postgres }
    volumes: ['./orders/schema.sql:/docker-entrypoint-initdb.d/schema.sql']

  payments:
    build: ./payments
    restart: always
    environment:
      KAFKA_BROKERS: kafka:9092
      DATABASE_URL: postgresql://postgres:postgres@payments-db:5432/payments
      # Remove this line for the fix.
      MISTAKE: skip-when-paid
    depends_on: [kafka, payments-db]

  payments-db:
    image: postgres:17
    environment: { POSTGRES_DB: payments, POSTGRES_PASSWORD: postgres }
    volumes: ['./payments/schema.sql:/docker-entrypoint-initdb.d/schema.sql']

  shipping:
    build: ./shipping
    restart: always
    environment:
      KAFKA_BROKERS: kafka:9092
      DATABASE_URL: postgresql://postgres:postgres@shipping-db:5432/shipping
    depends_on: [kafka, shipping-db]

  shipping-db:
    image: postgres:17
    environment: { POSTGRES_DB: shipping, POSTGRES_PASSWORD: postgres }
    volumes: ['./shipping/schema.sql:/docker-entrypoint-initdb.d/schema.sql']
