/**
 * Tests that clients and the nemesis get the clocks, timers and randomness of the simulation, and no other code does.
 */
import { generateKeySync, randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { defineWorkload, type NemesisContext, type ScriptContext } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { notesOf } from '../../../src/trial/users/notes.ts'
import { replaceGlobals } from '../../../workloads/user/globals/replace-globals.ts'
import { LONG } from '../../long.ts'

// Test files share a process, in which an earlier one may have put the originals back.
replaceGlobals(globalThis)

type Client = (context: ScriptContext) => Promise<void>
const { now: capturedNow } = Date
const capturedSleep = promisify(setTimeout)
const HERE = /virtual-globals\.test\.ts:\d+/

function trialOf(client: Client, nemesis: (nemesis: NemesisContext) => Promise<void> = async () => {}, others = {}) {
  const workload = defineWorkload({
    name: 'own',
    topics: [],
    clients: { client, ...others },
    nemesis,
    checkers: [{ name: 'linearizable', model: 'register' }],
  })
  return runTrial(generatePlan('1', { ...DEFAULT_GENERATE_OPTIONS, workload: 'own' }, workload), workload)
}
const findingsOf = ({ results }: TrialResult) => results.flatMap(({ findings }) => findings)
const anomaliesOf = (result: TrialResult) => [...new Set(findingsOf(result).map(({ anomaly }) => anomaly))]

async function stepBack(nemesis: NemesisContext): Promise<void> {
  await nemesis.sleep(500)
  nemesis.skewClock('client', -60_000)
  await nemesis.sleep(1000)
}

/** The later timestamp wins, so a clock that steps back loses acknowledged writes. */
const lastWriteWins =
  (now: (context: ScriptContext) => number, wait: (context: ScriptContext) => Promise<unknown>): Client =>
  async context => {
    for (let value = 1; !context.isStopping; value++) {
      const write = context.record('write', value)
      await context.transaction(tx => {
        if (now(context) < Number(tx.get('time') ?? 0)) return
        tx.put('time', now(context))
        tx.put('value', value)
      })
      write.ok(value)
      context.record('read', null).ok(await context.transaction(tx => Number(tx.get('value'))))
      await wait(context)
    }
  }

it.each([
  [
    'Date.now',
    lastWriteWins(
      () => Date.now(),
      context => context.sleep(200),
    ),
  ],
  [
    'setTimeout',
    lastWriteWins(
      context => context.wallClock(),
      () => new Promise(done => setTimeout(done, 200)),
    ),
  ],
])('finds the writes that a client with %s loses, and repeats the run', LONG, async (_, client) => {
  const result = await trialOf(client, stepBack)
  expect(anomaliesOf(result)).toEqual(['nonlinearizable'])
  expect((await trialOf(client, stepBack)).digests).toEqual(result.digests)
})

it('gives each client its own clock, however the client reads it and waits', async () => {
  const errors: number[] = []
  const client: Client = async context => {
    for (const wait of [delay, capturedSleep, (ms: number) => once(AbortSignal.timeout(ms), 'abort')]) {
      const began = performance.now()
      await wait(400)
      const times = [capturedNow(), new Date().getTime()]
      errors.push(Math.round(performance.now() - began) - 400, ...times.map(time => time - context.wallClock()))
    }
  }
  await trialOf(client, stepBack, { other: client })
  expect(errors).toEqual(Array(18).fill(0))
})

it('repeats the random values of clients and of the nemesis', async () => {
  const values: unknown[] = []
  const draw = async (): Promise<void> => {
    await delay(10)
    values.push(Math.random(), randomUUID(), crypto.randomUUID(), randomBytes(8).toString('hex'))
  }
  await trialOf(draw, draw, { other: draw })
  const first = values.splice(0)
  await trialOf(draw, draw, { other: draw })
  expect([new Set(first).size, values]).toEqual([12, first])
})

it('ends an interval when its client crashes or returns', async () => {
  const ticks: number[] = []
  const client: Client = async ({ incarnation }) => {
    setInterval(() => ticks.push(incarnation), 200)
    await delay(700)
  }
  await trialOf(client, async nemesis => {
    while (ticks.length === 0) await delay(10)
    nemesis.crash('client').heal()
  })
  expect(ticks).toEqual([0, 1, 1, 1])
})

it.each<[string, Client]>([
  ['a rejection that nobody awaits', context => (void context.sleep(5).then(() => JSON.parse('{')), context.sleep(50))],
  ['a rejection just before the return', async () => void Promise.reject(new Error('late'))],
  ['an error in a timer', context => (setTimeout(() => JSON.parse('{')), context.sleep(50))],
  [
    'an endless loop that reads the clock',
    async () => {
      while (Date.now() > 0);
    },
  ],
])('reports %s with its line', LONG, async (_, client) => {
  const result = await trialOf(client)
  expect(anomaliesOf(result)).toEqual(['client-error'])
  expect(JSON.stringify(findingsOf(result))).toMatch(HERE)
})

it('warns of what has no replacement, with its line', async () => {
  const { results } = await trialOf(async () => void generateKeySync('hmac', { length: 64 }))
  expect(notesOf(results)).toMatchObject([{ kind: 'unsimulated', sink: expect.stringMatching(HERE) }])
})

it.runIf('Temporal' in globalThis)('a clock fault reaches a client that reads Temporal.Now', async () => {
  const { Now } = Reflect.get(globalThis, 'Temporal') as { Now: { instant(): { epochMilliseconds: number } } }
  const now = () => Now.instant().epochMilliseconds
  const client = lastWriteWins(now, context => context.sleep(200))
  expect(anomaliesOf(await trialOf(client, stepBack))).toEqual(['nonlinearizable'])
})
