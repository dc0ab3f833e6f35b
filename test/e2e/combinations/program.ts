/** Writes the source of a generated service: a Node program with kafkajs and pg that has at most one mistake. */
import { hasOutbox, mayRepeatOutput, type Mistake, type Service } from '../../service/verdict/traits.ts'

/** Marks the line of the mistake until the program is complete. */
const MARK = '§'

type Lines = readonly (string | false)[]

const lines = (...all: Lines): string => all.filter(line => line !== false).join('\n')
const block = (head: string, body: Lines, end = '}'): string => lines(head, lines(...body).replace(/^/gm, '  '), end)

const unless = ({ mistake }: Service, name: Mistake, correct: string, wrong: string): string =>
  mistake === name ? MARK + wrong : correct

const hasProducer = (service: Service): boolean => mayRepeatOutput(service) || service.deadLetters !== 'none'

function clients(service: Service): string {
  const { secondInput, cache, output, outputId, eventId } = service
  const fields = `{ ${outputId === 'event' ? 'eventId, ' : ''}planId, type, version }`
  return lines(
    secondInput === 'requests' && "import { createServer } from 'node:http'",
    cache === 'redis' && "import Redis from 'ioredis'",
    "import { Kafka } from 'kafkajs'",
    "import pg from 'pg'",
    '',
    'const log = error => console.error(error.message)',
    'const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))',
    `const idOf = event => ${eventId === 'present' ? 'event.eventId' : "event.planId + '/' + event.version"}`,
    output !== 'none' && `const changeOf = (${fields}) => (${fields})`,
    output !== 'none' && 'const messageOf = change => ({ key: change.planId, value: JSON.stringify(change) })',
    "const kafka = new Kafka({ clientId: 'plans', brokers: process.env.KAFKA_BROKERS.split(',') })",
    "const consumer = kafka.consumer({ groupId: 'plans' })",
    hasProducer(service) && 'const producer = kafka.producer()',
    'const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 10_000 })',
    "pool.on('error', log)",
    cache === 'redis' && "const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 5000 }).on('error', log)",
  )
}

const inTransaction = (service: Service): string => `async function inTransaction(work) {
  const db = await pool.connect()
  db.on('error', log)
  try {
    await db.query('BEGIN')
    await work(db)
    await db.query('COMMIT')
    db.off('error', log).release()
  } catch (error) {
    db.release(true)
    ${unless(service, 'swallowed-error', 'throw error', 'log(error)')}
  }
}`

function isNew(service: Service): string {
  const db = unless(service, 'guard-outside', 'db', 'pool')
  const query = {
    inbox: "'INSERT INTO inbox VALUES ($1) ON CONFLICT DO NOTHING', [idOf(event)]",
    offsets:
      "'INSERT INTO positions VALUES ($1, $2) ON CONFLICT (part) DO UPDATE SET last_offset = $2 " +
      "WHERE positions.last_offset < $2', [event.part, event.offset]",
    version: "'SELECT 1 FROM plans WHERE id = $1 AND version >= $2', [event.planId, event.version]",
  }[service.guard]
  const correct = `return (await ${db}.query(${query})).rowCount === ${service.guard === 'version' ? 0 : 1}`
  return block('async function isNew(db, event) {', [
    service.guard === 'offsets' && service.secondInput === 'requests' && 'if (event.part === undefined) return true',
    unless(service, 'guard-in-cache', correct, "return (await redis.set('seen:' + idOf(event), 1, 'NX')) !== null"),
  ])
}

const CACHED_CURRENCY = `async function currencyOf(db, customerId) {
  const cached = await redis.get('currency:' + customerId)
  if (cached !== null) return cached
  const [{ currency }] = (await db.query('SELECT currency FROM settings')).rows
  await redis.set('currency:' + customerId, currency, 'EX', 60)
  return currency
}`

function addToTotal(service: Service): string {
  const name = service.total === 'global' ? "'all'" : 'customerId'
  const upsert = "await db.query('INSERT INTO revenue VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET cents ="
  if (service.mistake !== 'lost-update') return `${upsert} revenue.cents + $2', [${name}, change])`
  return lines(
    `const [total] = (await db.query('SELECT cents FROM revenue WHERE name = $1', [${name}])).rows`,
    `${MARK}${upsert} $2', [${name}, Number(total?.cents ?? 0) + change])`,
  )
}

function apply(service: Service): string {
  const { cancel, cache, total, history, mistake } = service
  const upsert =
    "await db.query('INSERT INTO plans (id, customer_id, cents, status, version, currency) " +
    'VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (id) DO UPDATE SET cents = $3, status = $4, version = $5, ' +
    "updated_at = now() RETURNING pk', [planId, customerId, cents, type, version, currency])"
  const remove = "await db.query('DELETE FROM plans WHERE id = $1 RETURNING pk', [planId])"
  // A missing guard has no line, so the first write that it would have protected stands for it.
  const insert = `${unless(service, 'no-guard', '', '')}await db.query('INSERT INTO`
  const plan = history === 'by-id' ? 'planId' : 'rows[0].pk'
  return block('async function apply(db, event) {', [
    'const { type, planId, customerId, version, cents = 0 } = event',
    "await db.query('SELECT pg_advisory_xact_lock(hashtext($1))', [planId])",
    mistake !== 'no-guard' && 'if (!(await isNew(db, event))) return',
    `const currency = ${cache === 'redis' ? 'await currencyOf(db, customerId)' : "'EUR'"}`,
    "const [old] = (await db.query('SELECT cents FROM plans WHERE id = $1', [planId])).rows",
    'const change = cents - (old?.cents ?? 0)',
    `const { rows } = ${cancel === 'delete' ? `type === 'cancelled'\n  ? ${remove}\n  : ` : ''}${upsert}`,
    cancel === 'delete' && 'if (rows.length === 0) return',
    total !== 'none' && addToTotal(service),
    history !== 'none' && `${insert} ledger (plan, change) VALUES ($1, $2)', [${plan}, change])`,
    hasOutbox(service) && `${insert} outbox (payload) VALUES ($1)', [changeOf(event)])`,
  ])
}

const charge = (service: Service): string =>
  block('async function charge(event) {', [
    `const key = ${unless(service, 'random-key', 'idOf(event)', 'crypto.randomUUID()')}`,
    `${unless(service, 'status-ignored', 'const response = ', '')}await fetch(process.env.PAYMENTS_URL + '/charges', {`,
    "  method: 'POST',",
    "  headers: { 'content-type': 'application/json', 'idempotency-key': key },",
    '  body: JSON.stringify({ planId: event.planId, cents: event.cents }),',
    '  signal: AbortSignal.timeout(5000),',
    '})',
    service.mistake !== 'status-ignored' && "if (!response.ok) throw new Error('charge failed: ' + response.status)",
  ])

/** Sends one record at a time, because kafkajs 2.2.4 can lose a record of a send that has several. */
function send(service: Service, change: string): string {
  const call = `producer.send({ topic: 'plan-changes', messages: [messageOf(${change})] })`
  return unless(service, 'send-not-awaited', `await ${call}`, `${call}.catch(log)`)
}

const store = ({ http }: Service): string =>
  block('async function store(events) {', [
    'if (events.length === 0) return',
    http === 'effect' && "for (const event of events) if (event.type === 'created') await charge(event)",
    block('await inTransaction(async db => {', ['for (const event of events) await apply(db, event)'], '})'),
  ])

const DEAD_LETTER = `async function deadLetter(events) {
  for (const { message: { key, value, headers } } of events)
    await producer.send({ topic: 'plan-events-dlq', messages: [{ key, value, headers }] })
}`

const WRITERS = `const admin = kafka.admin()
const writers = new Map()

// The transactional id of a partition fences its former owner. Only then does the committed offset show what is done.
async function writerOf(topic, partition) {
  const transactionalId = ['plans', topic, partition].join('-')
  if (writers.has(transactionalId)) return writers.get(transactionalId)
  const writer = { producer: kafka.producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 }) }
  await writer.producer.connect()
  await (await writer.producer.transaction()).abort()
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'plans', topics: [topic] })
  writer.next = Number(partitions.find(one => one.partition === partition).offset)
  writers.set(transactionalId, writer)
  return writer
}

// kafkajs does not retry this request while the coordinator completes the previous transaction.
const sendOffsets = (transaction, topics) =>
  transaction.sendOffsets({ consumerGroupId: 'plans', topics }).catch(error => {
    if (error.type !== 'CONCURRENT_TRANSACTIONS') throw error
    return sleep(20).then(() => sendOffsets(transaction, topics))
  })

function exit(error) {
  log(error)
  process.exit(1)
}`

function publish({ mistake }: Service): string {
  const isOutside = mistake === 'offset-outside-transaction'
  return block('async function publish(topic, partition, events, next) {', [
    'const writer = await writerOf(topic, partition)',
    'if (next <= writer.next) return',
    'const transaction = await writer.producer.transaction()',
    'for (const event of events.filter(({ offset }) => Number(offset) >= writer.next))',
    "  await transaction.send({ topic: 'plan-changes', messages: [messageOf(changeOf(event))] })",
    'const position = { partition, offset: String(next) }',
    !isOutside && 'await sendOffsets(transaction, [{ topic, partitions: [position] }])',
    'await transaction.commit()',
    isOutside && `${MARK}await consumer.commitOffsets([{ topic, ...position }])`,
    'writer.next = next',
  ])
}

function handle(service: Service): string {
  const { ignores, deadLetters, output } = service
  return block('async function handle(topic, partition, messages) {', [
    "const part = topic + '-' + partition",
    'let events = messages.map(message => ({ ...JSON.parse(message.value), part, offset: message.offset, message }))',
    ignores === 'one-type' && "events = events.filter(({ type }) => type !== 'viewed')",
    deadLetters === 'invalid' &&
      lines(
        "const isValid = ({ type }) => ['created', 'changed', 'cancelled'].includes(type)",
        'await deadLetter(events.filter(event => !isValid(event)))',
        'events = events.filter(isValid)',
      ),
    deadLetters === 'failed'
      ? lines(
          'try {',
          '  await store(events).catch(() => sleep(200).then(() => store(events)))',
          block('} catch (error) {', ['log(error)', 'await deadLetter(events.splice(0))']),
        )
      : 'await store(events)',
    output === 'direct' && `for (const event of events) ${send(service, 'changeOf(event)')}`,
    output === 'transaction' &&
      'await publish(topic, partition, events, Number(messages.at(-1).offset) + 1).catch(exit)',
  ])
}

function relay(service: Service): string {
  const finish = service.output === 'outbox-marked' ? 'UPDATE outbox SET sent = true' : 'DELETE FROM outbox'
  return block('async function relay(db) {', [
    "const { rows } = await db.query('SELECT id, payload FROM outbox WHERE NOT sent ORDER BY id LIMIT 50 FOR UPDATE')",
    'if (rows.length === 0) return',
    `for (const { payload } of rows) ${send(service, 'payload')}`,
    `await db.query('${finish} WHERE id = ANY($1)', [rows.map(row => row.id)])`,
  ])
}

const server = (service: Service): string => `createServer(async (request, response) => {
  if (request.method !== 'POST' || request.url !== '/plans') return response.writeHead(404).end()
  try {
    let body = ''
    for await (const chunk of request) body += chunk
    const event = { ...JSON.parse(body), type: 'created', version: 1 }
    ${unless(service, 'early-response', 'await store([event])', 'store([event]).catch(log)')}
    response.writeHead(201).end()
  } catch (error) {
    log(error)
    response.writeHead(503).end()
  }
}).listen(8080)`

const EVERY = `async function every(ms, work) {
  for (;;) {
    await work().catch(log)
    await sleep(ms)
  }
}`

const EACH_MESSAGE = 'eachMessage: ({ topic, partition, message }) => handle(topic, partition, [message]),'
const HANDLERS = {
  message: EACH_MESSAGE,
  partitions: lines('partitionsConsumedConcurrently: 3,', EACH_MESSAGE),
  batch: `async eachBatch({ batch, heartbeat }) {
  for (let from = 0; from < batch.messages.length; from += 10) {
    await handle(batch.topic, batch.partition, batch.messages.slice(from, from + 10))
    await heartbeat()
  }
},`,
}

const TIMERS = {
  heartbeat: "INSERT INTO workers VALUES ('plans', now()) ON CONFLICT (name) DO UPDATE SET seen_at = now()",
  snapshot:
    "INSERT INTO dashboard SELECT 'plans', count(*) FROM plans ON CONFLICT (name) DO UPDATE SET value = excluded.value",
}

function start(service: Service): string {
  const { secondInput, output, handler, timer } = service
  const topics = secondInput === 'topic' ? "'plan-events', 'partner-events'" : "'plan-events'"
  return lines(
    'consumer.on(consumer.events.CRASH, () => process.exit(1))',
    "process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))",
    hasProducer(service) && 'await producer.connect()',
    output === 'transaction' && 'await admin.connect()',
    'await consumer.connect()',
    `await consumer.subscribe({ topics: [${topics}], fromBeginning: true })`,
    block('await consumer.run({', [output === 'transaction' && 'autoCommit: false,', HANDLERS[handler]], '})'),
    hasOutbox(service) && 'every(1000, () => inTransaction(relay))',
    timer !== 'none' && `every(5000, () => pool.query("${TIMERS[timer]}"))`,
  )
}

/** `mistakeLine` counts from 1, and is undefined for a correct service. */
export function programOf(service: Service): { readonly source: string; readonly mistakeLine: number | undefined } {
  const parts = [
    clients(service),
    inTransaction(service),
    service.mistake !== 'no-guard' && isNew(service),
    service.cache === 'redis' && CACHED_CURRENCY,
    apply(service),
    service.http === 'effect' && charge(service),
    store(service),
    service.deadLetters !== 'none' && DEAD_LETTER,
    ...(service.output === 'transaction' ? [WRITERS, publish(service)] : []),
    handle(service),
    hasOutbox(service) && relay(service),
    (hasOutbox(service) || service.timer !== 'none') && EVERY,
    start(service),
    service.secondInput === 'requests' && server(service),
  ]
  const marked = `${parts.filter(part => part !== false).join('\n\n')}\n`
  const at = marked.split('\n').findIndex(line => line.includes(MARK))
  return { source: marked.replaceAll(MARK, ''), mistakeLine: at < 0 ? undefined : at + 1 }
}
