/**
 * Decides which values of `.env` files are confidential: all but the plainly harmless ones. Names cannot decide that,
 * since `STRIPE_SK` and `SLACK_URL` hold secrets, too.
 */

const ENV_FILE = /(?:^|[/\\])(?:(?:[\w.-]*\.)?env(?:\.[\w.-]+)?|\.env[\w-]+)$/
/** `src/env.ts` is a module. */
const OTHER_FORMAT = /\.(?:[cm]?[jt]sx?|json|map|md)$/
const EXAMPLE = /(?:^|[._-])(?:example|sample|template|tpl|dist|defaults?)(?:[._-]|$)/i

export const isEnvFile = (path: string): boolean => ENV_FILE.test(path) && !OTHER_FORMAT.test(path)

/** Only the name of the file counts: the `.env` in a folder `examples` is in use. */
export const isExampleFile = (path: string): boolean => EXAMPLE.test(path.replace(/^.*[/\\]/, ''))

/** `apiKey` -> `API_KEY` */
const wordsOf = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .replace(/[.-]/g, '_')
    .toUpperCase()

const SECRET_NAME =
  /(?:SECRET|PASSWORD|PASSWD|PASSPHRASE|(?<!BY|COM)PASS|PWD|TOKEN|CREDENTIAL|KEY|SALT|DSN|WEBHOOK|(?:^|_)(?:PW|PIN|SK|OTP|PEPPER))S?(?:_?(?:ID|URL|URI|BASE|BASE64|HEX|HASH|CODE|VALUE|\d+))?$/
/** Keys that name a field. */
const FIELD_KEY = /(?:^|_)(?:PARTITION|PARTITIONING|MESSAGE|RECORD|ROUTING|SORT|SHARD|CACHE)_KEY$/

/** By its last words: `TOKEN_TTL_SECONDS` is a number of seconds. */
export const isSecretName = (name: string): boolean => SECRET_NAME.test(wordsOf(name)) && !FIELD_KEY.test(wordsOf(name))

const SWITCH = /^(?:true|false|yes|no|on|off|null|none|0|1|)$/i
const NUMBER = /^-?\d{1,8}(?:\.\d{1,8})?\s?(?:ms|[smhdwy%]|[kmg]i?b?)?$/i
/** Other long numbers may be those of accounts, cards or telephones. */
const QUANTITY = /(?:^|_)(?:MS|MILLIS|SECONDS|BYTES|SIZE|TIMEOUT|INTERVAL|TTL|MAX|MIN|LIMIT)(?:_|$)/
const KAFKA_NAME = /(?:^|_)(?:TOPICS?|GROUP(?:_?ID)?|TRANSACTIONAL_ID|KAFKA_CLIENT_?ID)(?:_|$)/
const KAFKA_NAMES = /^[\w.-]+(?:\s*,\s*[\w.-]+)*$/
const USUAL_WORDS: ReadonlySet<string> = new Set(
  [
    'trace debug verbose info log warn warning error fatal silent json text pretty development dev production prod',
    'staging test local earliest latest all gzip snappy lz4 zstd plain plaintext ssl sasl_ssl sasl_plaintext',
    'scram-sha-256 scram-sha-512 read_committed read_uncommitted postgres postgresql pg sqlite mysql public utc utf8',
    'utf-8 http https enabled disabled require disable localhost 127.0.0.1 0.0.0.0 kafka redis',
  ].flatMap(words => words.split(' ')),
)
const LOCAL_ADDRESS =
  /^(?:[a-z+]+:\/\/(?:[a-z][a-z_-]*\d?|127\.0\.0\.1)(?::\d+)?\/?|(?:[a-z][a-z_-]*\d?|127\.0\.0\.1):\d{2,5})$/i
const LOCAL_FILE = /^(?:(?:file|sqlite):)?(?:\.\.?\/[\w./-]*|[\w./-]+\.(?:db|sqlite)3?|:memory:)$/
const SCHEDULE = /^(?=.*\*)[\d*/,?-]+(?: [\d*/,?-]+){4,5}$/

/**
 * A switch, a number, a topic, a group, a log level and its like, or a local file or address without login and path.
 */
export function isHarmless(name: string, value: string): boolean {
  if (SWITCH.test(value) || LOCAL_FILE.test(value) || USUAL_WORDS.has(value.toLowerCase())) return true
  if (isSecretName(name)) return false
  const words = wordsOf(name)
  return (
    NUMBER.test(value) ||
    SCHEDULE.test(value) ||
    (QUANTITY.test(words) && /^\d+$/.test(value)) ||
    ((KAFKA_NAME.test(words) || FIELD_KEY.test(words)) && KAFKA_NAMES.test(value)) ||
    (/HOST(?:NAME)?$/.test(words) && LOCAL_ADDRESS.test(`${value}:80`)) ||
    value.split(',').every(address => LOCAL_ADDRESS.test(address.trim()))
  )
}
