/**
 * Lists the environment variables that real processes get by default, so that frameworks and services find the trial's
 * brokers, databases and proxy. Values contain placeholders such as `{kafka}`, which `launch.ts` fills in.
 */
import type { ServiceDefinition } from '../../definition/definition.ts'
import { hasRegistry } from '../registry/addresses.ts'
import { TRUST_STORE_PASSWORD } from './certificates.ts'

export type Variables = Readonly<Record<string, string>>

const all = (names: string, value: string): Variables =>
  Object.fromEntries(names.split(/\s+/).map(name => [name, value]))

/** Builds variables such as `DB_HOST` and `DB_PORT` for each of the prefixes. */
function parts(prefixes: string, database: string): Variables {
  const suffixes = { host: 'HOST', port: 'PORT', user: 'USER USERNAME', password: 'PASSWORD' }
  return Object.fromEntries(
    prefixes.split(' ').flatMap(prefix =>
      Object.entries(suffixes)
        .filter(([part]) => part === 'host' || part === 'port' || database === 'postgres' || database === 'mysql')
        .flatMap(([part, names]) => names.split(' ').map(name => [prefix + name, `{${database}.${part}}`])),
    ),
  )
}

/**
 * Only these variables are inherited from the user's shell. Programs need them, and others may lead to real systems.
 */
const INHERITED =
  /^(?:PATH|HOME|USER|LOGNAME|SHELL|TMPDIR|(?:DY)?LD_LIBRARY_PATH|XDG_\w+_HOME|JAVA_(?:HOME|OPTS)|JDK_JAVA_OPTIONS|CLASSPATH|(?:MAVEN|GRADLE)_(?:HOME|USER_HOME|OPTS)|VIRTUAL_ENV|PYTHON(?:PATH|HOME)|PYENV_(?:ROOT|VERSION)|CONDA_PREFIX|GO(?:ROOT|PATH|CACHE|MODCACHE|FLAGS|TOOLCHAIN)|NODE_PATH|DOTNET_ROOT|(?:CARGO|RUSTUP|GEM)_HOME|GEM_PATH|(?:ASDF|MISE)_(?:DATA_)?DIR)$/

export const inheritedVariables = (shell: NodeJS.ProcessEnv): Variables =>
  Object.fromEntries(Object.entries(shell).filter(([name]) => INHERITED.test(name))) as Variables

const KAFKA = all(
  `KAFKA_BROKERS KAFKA_BOOTSTRAP_SERVERS KAFKA_BOOTSTRAP_SERVER KAFKA_BOOTSTRAP KAFKA_BROKER KAFKA_BROKER_LIST
  KAFKA_SERVERS BOOTSTRAP_SERVERS BOOTSTRAP_SERVER SPRING_KAFKA_BOOTSTRAP_SERVERS SPRING_KAFKA_CONSUMER_BOOTSTRAP_SERVERS
  SPRING_KAFKA_PRODUCER_BOOTSTRAP_SERVERS SPRING_KAFKA_STREAMS_BOOTSTRAP_SERVERS SPRING_CLOUD_STREAM_KAFKA_BINDER_BROKERS
  SPRING_CLOUD_STREAM_KAFKA_STREAMS_BINDER_BROKERS QUARKUS_KAFKA_STREAMS_BOOTSTRAP_SERVERS`,
  '{kafka}',
)

/** Two instances must share neither a port nor a folder. */
const OWN = {
  ...all('PORT SERVER_PORT QUARKUS_HTTP_PORT MICRONAUT_SERVER_PORT', '{port}'),
  ...all('SERVER_ADDRESS QUARKUS_HTTP_HOST MICRONAUT_SERVER_HOST', '127.0.0.1'),
  ...all('SPRING_KAFKA_STREAMS_STATE_DIR KAFKA_STREAMS_STATE_DIR', '{disk}'),
  // These framework features would start containers, and connect to those instead of the trial.
  ...all('SPRING_DOCKER_COMPOSE_ENABLED QUARKUS_DEVSERVICES_ENABLED', 'false'),
  PYTHONUNBUFFERED: '1',
  // `npm start` would write these when the service stops, which looks like a state that the service has saved.
  npm_config_logs_dir: '/dev/null',
  NODE_DISABLE_COMPILE_CACHE: '1',
}

/** As in a container, so that a verdict does not depend on the machine. */
const REGION = { TZ: 'UTC', LANG: 'C.UTF-8' }

const PROXY = {
  ...all('HTTP_PROXY http_proxy HTTPS_PROXY https_proxy', '{proxy}'),
  ...all('SSL_CERT_FILE REQUESTS_CA_BUNDLE CURL_CA_BUNDLE AWS_CA_BUNDLE NODE_EXTRA_CA_CERTS', '{trust.pem}'),
}

const JVM_OPTIONS = [
  '-XX:+IgnoreUnrecognizedVMOptions',
  // This makes the serial collector the default. UseSerialGC would stop a JVM whose user names another collector.
  '-XX:+NeverActAsServerClassMachine',
  '-XX:TieredStopAtLevel=1',
  '-XX:-UsePerfData',
  // Kafka Streams keeps its state in the temporary folder by default, and instances must not share it.
  '-Djava.io.tmpdir="{disk}"',
  ...['http', 'https'].flatMap(scheme => [`-D${scheme}.proxyHost={proxy.host}`, `-D${scheme}.proxyPort={proxy.port}`]),
  '-Djavax.net.ssl.trustStore="{trust.jks}"',
  `-Djavax.net.ssl.trustStorePassword=${TRUST_STORE_PASSWORD}`,
]

/** These are set even if the definition lacks the database, since a framework's default would be the user's server. */
const REDIS_OF_FRAMEWORKS = {
  ...all('SPRING_DATA_REDIS_URL SPRING_REDIS_URL QUARKUS_REDIS_HOSTS', '{redis}'),
  ...parts('SPRING_DATA_REDIS_ SPRING_REDIS_', 'redis'),
}
const MONGODB_OF_FRAMEWORKS = all(
  'SPRING_DATA_MONGODB_URI SPRING_MONGODB_URI QUARKUS_MONGODB_CONNECTION_STRING',
  '{mongodb}',
)

export const datasource = (name: 'postgres' | 'mysql'): Variables => ({
  ...all('SPRING_DATASOURCE_URL QUARKUS_DATASOURCE_JDBC_URL DATASOURCES_DEFAULT_URL', `{${name}.jdbc}`),
  ...all('SPRING_DATASOURCE_USERNAME QUARKUS_DATASOURCE_USERNAME DATASOURCES_DEFAULT_USERNAME', `{${name}.user}`),
  ...all('SPRING_DATASOURCE_PASSWORD QUARKUS_DATASOURCE_PASSWORD DATASOURCES_DEFAULT_PASSWORD', `{${name}.password}`),
})

const sql = (name: 'postgres' | 'mysql'): Variables => ({
  ...datasource(name),
  ...parts('DB_ DATABASE_', name),
  DATABASE_URL: `{${name}}`,
  JDBC_DATABASE_URL: `{${name}.jdbc}`,
  ...all('DB_NAME DATABASE_NAME', `{${name}.database}`),
})

const MYSQL = { ...sql('mysql'), ...parts('MYSQL_', 'mysql'), MYSQL_URL: '{mysql}', MYSQL_DATABASE: '{mysql.database}' }
const POSTGRES = {
  ...sql('postgres'),
  ...parts('POSTGRES_ PG', 'postgres'),
  ...all('POSTGRES_URL POSTGRES_DSN', '{postgres}'),
  ...all('POSTGRES_DB PGDATABASE', '{postgres.database}'),
  // lib/pq insists on TLS by default.
  PGSSLMODE: 'disable',
}
const REDIS = {
  ...all('REDIS_URL REDIS_URI', '{redis}'),
  ...parts('REDIS_', 'redis'),
  REDIS_ADDR: '{redis.host}:{redis.port}',
}
const MONGODB = all('MONGODB_URI MONGODB_URL MONGO_URI MONGO_URL', '{mongodb}')
const REGISTRY = all(
  `SCHEMA_REGISTRY_URL KAFKA_SCHEMA_REGISTRY_URL SPRING_KAFKA_PROPERTIES_SCHEMA_REGISTRY_URL
  MP_MESSAGING_CONNECTOR_SMALLRYE_KAFKA_SCHEMA_REGISTRY_URL`,
  '{registry}',
)

/** The libraries that read these hosts also read the port beside each. */
export const LIBRARY_HOSTS = ['PGHOST', 'SPRING_DATA_REDIS_HOST', 'SPRING_REDIS_HOST', 'SPRING_DATA_MONGODB_HOST']

/** @param direct hosts that clients connect to without the proxy */
export const noProxy = (direct: readonly string[]): Variables => all('NO_PROXY no_proxy', direct.join())

export const usualVariables = (definition: ServiceDefinition): Variables => ({
  ...KAFKA,
  ...OWN,
  ...REGION,
  ...PROXY,
  ...REDIS_OF_FRAMEWORKS,
  ...MONGODB_OF_FRAMEWORKS,
  // The default of libpq is the socket of the user's own server.
  PGHOST: '{postgres.host}',
  PGPORT: '{postgres.port}',
  ...(definition.mysql && MYSQL),
  ...(definition.postgres && POSTGRES),
  ...(definition.redis && REDIS),
  ...(definition.mongodb && MONGODB),
  ...(hasRegistry(definition) && REGISTRY),
})

/** Builds JAVA_TOOL_OPTIONS. The user's options come last and so take precedence, as do those on the command line. */
export const jvmOptions = (own: string | undefined, direct: readonly string[]): string =>
  [...JVM_OPTIONS, `-Dhttp.nonProxyHosts=${direct.join('|')}`, own ?? []].flat().join(' ')
