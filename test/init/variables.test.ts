/** Tests which environment variables `trial init` sets at first, and which after a service has complained. */
import { describe, expect, it } from 'vitest'
import { surmiseService } from '../../src/init/learn-service.ts'
import { VariablesLearner } from '../../src/init/learners/variables-learner.ts'
import { Variables } from '../../src/init/project/variables.ts'
import { type Files, observed, serviceOf } from './projects.ts'

const serviceWith = (code: string, files: Files = {}) =>
  serviceOf({ 'index.ts': `import 'kafkajs'; consumer.subscribe({ topic: 'a' })\n${code}`, ...files })

describe('at first', () => {
  it.for<readonly [string, Files, Files?]>([
    ["f(process.env.KAFKA_BROKERS!.split(','))", { KAFKA_BROKERS: '{kafka}' }],
    ["f({ brokers: [process.env.KAFKA_URL || 'localhost:9092'] })", { KAFKA_URL: 'broker-1:9092' }],
    ['f(`${process.env.KAFKA_HOST}:${process.env.KAFKA_PORT}`)', { KAFKA_HOST: 'broker-1', KAFKA_PORT: '9092' }],
    ["import 'pg'; f(process.env.DB_HOST, config.get('DB_PORT'))", { DB_HOST: 'postgres', DB_PORT: '5432' }],
    [
      "f(process.env.CERTIFICATE_TOPIC ?? '', process.env.OUT_TOPIC ?? 'out')",
      { CERTIFICATE_TOPIC: 'certificate-topic' },
    ],
    [
      'f(process.env.KAFKA_SSL, process.env.SIZE)',
      { NODE_ENV: 'development' },
      { '.env.example': 'NODE_ENV=development\nKAFKA_SSL=true' },
    ],
    [
      'import(`./${mode}.config`)',
      { REGION: 'eu' },
      {
        'a.config.ts': 'process.env.REGION',
        'compose.yml': 'services: { a: { environment: ["REGION=${REGION:-eu}"] } }',
      },
    ],
  ])('%s gets %j', ([code, env, files]) => {
    expect(surmiseService(serviceWith(code, files)).draft.env).toEqual(env)
  })
})

describe('after a complaint', () => {
  function next(log: string, env: Files = {}) {
    const service = serviceWith('validate({ LOG_MODE: a, BATCH_LENGTH: b, MAIL_URL: c, SPARE_URL: d })')
    const learner = new VariablesLearner(service, new Variables(service.sources.project, ''), [])
    const variables = new Map(['LOG_MODE', 'BATCH_LENGTH', 'MAIL_URL', 'SPARE_URL'].map(name => [name, name in env]))
    return learner.propose({ ...surmiseService(service).draft, env }, observed({ log: [log], variables }))?.draft.env
  }
  const zod = (...issues: readonly object[]): string => `ZodError: ${JSON.stringify(issues, undefined, 2)}`

  it.for<readonly [string, string, Files, Files?]>([
    [
      'a library',
      'Error: mailUrl must start with smtp:',
      { MAIL_URL: `smtp:${'a'.repeat(32)}` },
      { MAIL_URL: 'trial' },
    ],
    ['envalid', ' Missing environment variables:\n    MAIL_URL: undefined', { MAIL_URL: 'http://mail-url.test' }],
    [
      'joi',
      'Config validation error: "MAIL_URL" is required. "LOG_MODE" must be one of [plain, rich]',
      { MAIL_URL: 'http://mail-url.test', LOG_MODE: 'plain' },
    ],
    [
      'zod',
      zod(
        { expected: 'number', path: ['BATCH_LENGTH'], message: 'Invalid input' },
        { code: 'invalid_value', values: ['plain', 'rich'], path: ['LOG_MODE'], message: 'Invalid option' },
      ),
      { BATCH_LENGTH: '1000', LOG_MODE: 'plain' },
      { BATCH_LENGTH: 'trial', LOG_MODE: 'trial' },
    ],
    [
      'class-validator',
      ' - property BATCH_LENGTH has failed the following constraints: isInt',
      { BATCH_LENGTH: '1000' },
      { BATCH_LENGTH: 'trial' },
    ],
  ])('of %s, the variables that it names get values', ([, log, env, before]) => {
    expect(next(log, before)).toEqual(env)
  })

  it.for([
    ['must be 32 bytes (base64-encoded)', 'base64', 32],
    ['must be a 128-bit key in hex', 'hex', 16],
    ['must be exactly 48 hex characters', 'utf8', 48],
    ['must be 24 bytes long', 'utf8', 24],
  ] as const)('that a key %s, it gets such a one', ([complaint, encoding, bytes]) => {
    const env = next(`Error: LOG_MODE ${complaint}`, { LOG_MODE: 'trial' })
    expect(Buffer.from(env!['LOG_MODE']!, encoding)).toHaveLength(bytes)
  })

  it("of an API's client, the key that only this client reads gets a value", () => {
    const service = serviceWith('new Maps()')
    const learner = new VariablesLearner(service, new Variables(service.sources.project, ''), [])
    const variables = new Map(['MAPS_API_KEY', 'MAPS_BASE_URL'].map(name => [name, false]))
    const after = (line: string) => learner.propose(surmiseService(service).draft, observed({ log: [line], variables }))
    expect(after('Error: the disk is full')).toBe(undefined)
    expect(Object.keys(after('Error: set apiKey or authToken')!.draft.env)).toEqual(['MAPS_API_KEY'])
  })

  it('of a cipher, a key that was made up gets 32 bytes in another encoding', () => {
    const service = serviceWith('createCipheriv(mode, Buffer.from(process.env.CIPHER_KEY, "hex"))')
    const learner = new VariablesLearner(service, new Variables(service.sources.project, ''), [])
    const { draft } = learner.propose(surmiseService(service).draft, observed({ log: ['CIPHER_KEY is missing'] }))!
    const { env } = learner.propose(draft, observed({ log: ['RangeError: Invalid key length'] }))!.draft
    expect(Buffer.from(env['CIPHER_KEY']!, 'hex')).toHaveLength(32)
  })

  it('about something else, none gets one', () => {
    expect(next('Error: the disk is full')).toBe(undefined)
  })
})
