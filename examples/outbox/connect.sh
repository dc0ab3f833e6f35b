#!/bin/sh
# Starts a standalone worker of Kafka Connect with Debezium. STATE_DIR keeps its offsets across restarts.
set -eu
cat > "$STATE_DIR/worker.properties" << END
bootstrap.servers=$KAFKA_BROKERS
listeners=http://127.0.0.1:$PORT
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
offset.storage.file.filename=$STATE_DIR/offsets
offset.flush.interval.ms=1000
plugin.discovery=service_load
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
END
# After an error that it does not retry, a task stays failed until it is restarted. In production, an operator does that.
while sleep 5 && kill -0 $$ 2> /dev/null; do
  curl --silent --noproxy '*' --max-time 30 --output /dev/null --request POST \
    "http://127.0.0.1:$PORT/connectors/outbox/restart?includeTasks=true&onlyFailed=true" || true
done &
exec java -cp 'target/lib/*' -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
  -Dorg.slf4j.simpleLogger.log.io.debezium.connector.postgresql.PostgresStreamingChangeEventSource=info \
  org.apache.kafka.connect.cli.ConnectStandalone "$STATE_DIR/worker.properties" debezium.properties
