/** Runs each command once, so that no commit breaks one as a whole. The tests of their details take turns. */
import { resolve } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { COMMANDS } from '../../src/cli/commands/index.ts'
import { GUARD } from '../long.ts'
import tokens from '../released/ccbae3c2/tokens.json' with { type: 'json' }
import { type Conditions, observeProcess } from './options/own-process.ts'
import { SMALL } from './options/run-forms.ts'
import { MAIN, removeFolders } from './run-cli.ts'

afterAll(removeFolders)

const RUN = 'in/runs/unseen'
const SERVE = 'serve --port 0 --brokers 1 --seed a --topic orders:1 --'
const PRODUCER = `const kafka = new (require('kafkajs').Kafka)({ brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS] })
  const producer = kafka.producer()
  producer.connect().then(() => producer.send({ topic: 'orders', messages: [{ value: 'a' }] })).then(producer.disconnect)`
const WAITING = /waiting for campaigns on redis:/

/** A command line, its exit code, and what its output or its new files have. */
type Run = readonly [line: string, code: number, shows: RegExp, conditions?: Conditions]

const RUNS: Readonly<Record<string, Run>> = {
  init: ['init --config new.mjs --service in/commits-last.cjs', 0, /^file new\.mjs .*defineService/m],
  run: [`run own --seed a --seeds 1 --jobs 1 --no-shrink ${SMALL}`, 1, /FAIL always [^]*^file .*report\.html/m],
  report: [`report ${RUN} --reporter html=page.html`, 0, /^file page\.html .*unseen/m],
  doctor: ['doctor simulated', 1, /passed +set up, started, connected, subscribed, fetched/],
  replay: [`replay ${RUN} --no-report`, 1, /FAIL unseen /],
  why: [`why ${RUN}`, 0, /broker-\d/],
  trace: [`trace ${RUN}`, 0, /broker-\d/],
  shrink: [`shrink ${RUN} --shrink-budget 3`, 1, /\b3 executions/],
  diff: [`diff ${RUN} in/fixed.trial.json`, 3, /a is invalid, b is valid/],
  // Real brokers cannot run this plan, so none is started.
  confirm: [`confirm '${resolve('test/corpus/known-last-replica-standing.trial.json')}'`, 2, /real brokers/],
  explain: ['explain unseen', 0, /unseen/],
  list: ['list faults', 0, /swizzle/],
  serve: [`${SERVE} node -e "${PRODUCER}"`, 0, /^valid/m],
  client: [`client ${tokens.client} --producer 'node in/producer.cjs'`, 1, /FAIL lost-write /],
  check: ['check in/stale --model register', 1, /nonlinearizable/],
  guarantees: ['guarantees --jobs 1 --row acks-0', 0, /acks=0 +loses records/],
  snapshot: [
    `${SERVE} sh -c 'node "$TRIAL" snapshot --bootstrap-server $KAFKA_BOOTSTRAP_SERVERS --out cluster.json'`,
    0,
    /^file cluster\.json .*orders/m,
    { env: { TRIAL: MAIN } },
  ],
  worker: ['worker --redis {redis} --jobs 1', 0, WAITING, { until: WAITING }],
  merge: ['merge in/shard.jsonl', 1, /FAIL /],
  corpus: ['corpus run --dir in/plans', 0, /^1 plan, /m],
  convert: ['convert in/stale converted --output-format edn', 0, /^file converted .*:invoke/m],
  selftest: ['selftest --jobs 1 --clean 1 --time 10m --defect reads-beyond-high-watermark', 0, /^ok +reads-beyond/m],
}

it('each command has a run', () => {
  expect(Object.keys(RUNS)).toEqual(COMMANDS.map(({ usage }) => usage.split(' ')[0]))
})

it.each(Object.entries(RUNS))('trial %s does its work', GUARD, async (_, [line, code, shows, conditions = {}]) => {
  const seen = await observeProcess(line, conditions)
  expect(seen).toMatch(new RegExp(`^exit ${code}\n`))
  expect(seen).toMatch(shows)
})
