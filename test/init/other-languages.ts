/** Small projects in Java, Python and Go, each in another of the usual styles. */
import type { Files } from './projects.ts'

const pom = (...artifacts: readonly string[]): string =>
  `<project><parent><artifactId>spring-boot-starter-parent</artifactId></parent>
  ${artifacts.map(one => `<dependency><artifactId>${one}</artifactId></dependency>`).join('')}
  <plugin><artifactId>spring-boot-maven-plugin</artifactId></plugin></project>`

export const SPRING: Files = {
  'stock/pom.xml': pom('spring-kafka', 'spring-boot-starter-data-jpa', 'postgresql', 'flyway-core'),
  'stock/target/stock-1.jar': 'BOOT-INF/',
  'stock/src/main/resources/db/migration/V1__stock.sql': 'CREATE TABLE stock (id uuid)',
  'stock/src/main/resources/application.yml': `
spring:
  datasource: { url: 'jdbc:postgresql://\${DB_HOST:db}:5432/stock', password: hunter2 }
  kafka.consumer.properties:
    spring.json.type.mapping: placed:shop.OrderPlaced
    value.deserializer: org.springframework.kafka.support.serializer.JsonDeserializer
app:
  brokers: kafka:29092
  topic: \${ORDERS_TOPIC:orders.placed}
  prices-url: http://prices:8080/api
`,
  'stock/src/main/java/shop/Main.java': `package shop;
    class Main { public static void main(String[] args) { SpringApplication.run(Main.class); } }`,
  'stock/src/main/java/shop/Listener.java': `package shop;
    class Listener {
      // @KafkaListener(topics = "old")
      @KafkaListener(topics = "\${app.topic}", groupId = "stock")
      @Transactional
      public void on(@Payload OrderPlaced event, Acknowledgment ack) {}
    }`,
  'stock/src/main/java/shop/BaseEvent.java': 'package shop; abstract class BaseEvent { protected UUID eventId; }',
  'stock/src/main/java/shop/OrderPlaced.java': `package shop;
    @Data public class OrderPlaced extends BaseEvent {
      private static final long serialVersionUID = 1L;
      @JsonProperty("order_id") private Long orderId;
      public Long getOrderId() { return orderId; }
      private List<Line> lines = new ArrayList<>();
      private LocalDateTime placedAt;
      private Status status;
      public record Line(@NotNull String sku, BigDecimal price) {}
      enum Status { NEW, PAID; }
    }`,
}

export const PLAIN_JAVA: Files = {
  'build.gradle': "dependencies { implementation 'org.apache.kafka:kafka-clients:3.9.0' }",
  'build/install/audit/lib/kafka-clients-3.9.0.jar': '',
  'src/main/java/audit/Sender.java': 'package audit; class Sender { public static void main(String[] a) {} }',
  'src/main/java/audit/Auditor.java': `package audit;
    public class Auditor {
      static final String TOPIC = "logins";
      public static void main(String[] args) {
        props.put("bootstrap.servers", "localhost:29092");
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(props);
        consumer.subscribe(List.of(TOPIC));
        JsonNode login = mapper.readTree(record.value());
        save(login.get("userId").asLong(), login.path("device").path("name").asText());
      }
    }`,
}

export const FASTAPI: Files = {
  'pyproject.toml': 'dependencies = ["aiokafka", "asyncpg", "sqlalchemy"]',
  '.venv/pyvenv.cfg': '',
  'alembic.ini': '[alembic]\nscript_location = migrations',
  '.env': 'MAIL_TOKEN=hunter2-of-mails\n',
  'src/mails/__init__.py': '',
  'src/mails/main.py': 'from fastapi import FastAPI\nfrom mails.consumer import consume\napp = FastAPI()\n',
  'src/mails/config.py': `
class Settings(BaseSettings):
    kafka_servers: list[str] = ["kafka:9092"]
    database_dsn: str = Field(default="postgresql+asyncpg://app:hunter2@db/mails")
    signups_topic: str = "signups"
    mail_token: str
`,
  'src/mails/consumer.py': `
from aiokafka import AIOKafkaConsumer
import sqlalchemy
from .config import settings

class Plan(str, Enum):
    FREE = "free"

class Signup(BaseModel):
    """Of a user: one."""
    user_id: UUID
    email: EmailStr
    plan: Plan
    tags: list[str] = []
    age: int | None = None
    forced_plan: Plan | None = None

async def consume():
    consumer = AIOKafkaConsumer(settings.signups_topic)
    signup = Signup.model_validate_json(msg.value)
`,
}

export const SCRIPT: Files = {
  'requirements.txt': 'kafka-python\npsycopg2-binary',
  'venv/pyvenv.cfg': '',
  'venv/lib/kafka/worker.py': 'from kafka import KafkaConsumer\nwhile KafkaConsumer(): pass',
  'init.sql': 'CREATE TABLE lines (order_id INT, sku TEXT)',
  'producer.py': 'from kafka import KafkaProducer\nwhile True:\n    pass\n',
  'consumer.py': `
import json, psycopg2
from kafka import KafkaConsumer
connection = psycopg2.connect(host="localhost", port=5433, dbname="shop")
consumer = KafkaConsumer('orders', bootstrap_servers='localhost:9092', value_deserializer=json.loads)

def store(sale):
    for line in sale["lines"]:
        cursor.execute(INSERT, (sale["order_id"], line["sku"], float(line.get("net"))))

for message in consumer:
    decoded = message.value
    if decoded.get("type") == "order.paid":
        store(decoded["sale"])
`,
}

export const DJANGO: Files = {
  'manage.py': "if __name__ == '__main__':\n    main()\n",
  'requirements.txt': 'django\npsycopg\nconfluent-kafka',
  'site/settings.py':
    "import django\nHOST = os.environ.get('SQL_HOST', 'db')\nPORT = os.getenv('SQL_PORT', '5432')\nB = os.environ['BROKER_URL']",
  'shop/management/commands/consume.py':
    "from confluent_kafka import Consumer\nclass Command:\n    c = Consumer({})\n    c.subscribe(['carts'])",
}

export const GO: Files = {
  'config/local.yaml': 'workers: 2',
  'go.mod': 'module example.com/ledger\n',
  'cmd/api/main.go': 'package main\nimport "net/http"\nfunc main() {}',
  'cmd/worker/main.go': `package main
import (
	"example.com/ledger/internal/entries"
)
func main() { hook := flag.String("hook-url", "http://localhost:9000/paid", "where to call") }`,
  'internal/entries/config.go': `package entries
type Config struct {
	Kafka KafkaConfig \`envPrefix:"KAFKA_"\`
	DSN string \`env:"PG_DSN,required"\`
}
type KafkaConfig struct {
	Addr string \`env:"ADDR" envDefault:"localhost:9092"\`
}
var path = os.Getenv("CONFIG_PATH")
var listen = getEnv("HTTP_ADDR", ":8080")`,
  'internal/entries/consume.go': `package entries
import (
	"github.com/jackc/pgx/v5"
	"github.com/segmentio/kafka-go"
)
type Envelope struct {
	Type    string          \`json:"type"\`
	At      time.Time       \`json:"at"\`
	Payload json.RawMessage \`json:"payload"\`
	secret  string
}
type Payment struct {
	ID    uuid.UUID \`json:"id,omitempty"\`
	Cents int64     \`json:"cents"\`
}
const Paid = "payment.made"
func consume() {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{cfg.Addr}, Topic: "payments"})
	var envelope Envelope
	json.Unmarshal(m.Value, &envelope)
	switch envelope.Type {
	case Paid:
		payment := Payment{}
		json.Unmarshal(envelope.Payload, &payment)
	}
}`,
}
