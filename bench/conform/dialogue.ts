/** Holds conversations with one cluster, and writes down what was asked and answered. */
import { ApiKey, apiName } from '../../src/protocol/api-keys.ts'
import { projectMessage } from '../../src/protocol/codec.ts'
import { type Cluster, CONTROLLER, COORDINATOR } from './cluster.ts'
import { ask, type Call, Connection } from './connection.ts'
import type { Conversation, Step } from './conversation.ts'
import { Dice } from './dice.ts'
import { awaitCoordinators, writeToGroupLog } from './internal-topics.ts'
import { Memory } from './memory.ts'
import type { Asking } from './move.ts'
import { TOPICS } from './moves/names.ts'
import { type Plain, withPlaceholders } from './placeholders.ts'
import { SHARE_WARM_UP } from './warm-up.ts'

export interface Exchange {
  readonly api: string
  readonly version: number
  readonly client: number
  readonly broker: number
  readonly request: Plain
  readonly answer: Plain
  readonly isAfterRestart?: true
}

export type Transcript = readonly Exchange[]

export interface Pace {
  /** How long work in the background gets, and a request that may wait for other clients. */
  readonly pauseMs: number
  /** How many conversations run side by side. */
  readonly together: number
}

const MAX_REPETITIONS = 50
const REPEAT_MS = 40
const CLOCK_TICK_MS = 2
let dialogues = 0

interface Asked {
  readonly step: Step
  readonly asking: Asking
  readonly call: Call
  isLearned: boolean
}

class Dialogue {
  private readonly cluster: Cluster
  private readonly pace: Pace
  private readonly memory = new Memory(`q${(dialogues++).toString(36).padStart(5, '0')}_`)
  private readonly asked: Asked[] = []
  /** By client and broker. A client opens another connection while its request waits. */
  private readonly latest = new Map<string, Connection>()
  private readonly opened: Connection[] = []

  constructor(cluster: Cluster, pace: Pace) {
    this.cluster = cluster
    this.pace = pace
  }

  async take(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      const { move, client, version, seed } = step
      const asking = move.draw({ dice: new Dice(seed), memory: this.memory, client, version })
      const call = await this.send(step, asking)
      this.asked.push({ step, asking, call, isLearned: false })
      // Two batches must not get the same log append time in only one of the clusters.
      if (move.apiKey === ApiKey.Produce) await this.cluster.wait(CLOCK_TICK_MS)
      if (asking.settles === 'metadata') await this.cluster.spreadMetadata()
      if (asking.settles === 'groups') await writeToGroupLog(this.cluster)
      // A broker ends the sessions of a closed connection in the background.
      const isAtWork = asking.settles === 'background' || call.answer === 'connection closed'
      if (isAtWork || this.asked.some(one => !one.call.isDone)) await this.cluster.wait(this.pace.pauseMs)
      this.learn()
    }
  }

  /** Requests that still wait get no response. */
  private hangUp(): void {
    for (const connection of this.opened.splice(0)) connection.close()
  }

  /**
   * The broker releases the records of a share session when its connection closes. If the group's last two sessions end
   * at once, Kafka may drop the share-partition first.
   */
  async hangUpInTurn(): Promise<void> {
    for (const connection of this.opened.splice(0)) {
      connection.close()
      await this.cluster.wait(this.pace.pauseMs)
    }
  }

  async end(): Promise<Transcript> {
    const transcript = this.asked.map(one => this.exchangeOf(one))
    this.hangUp()
    const body = { topicNames: TOPICS.map(name => this.memory.name(name)), timeoutMs: 30_000 }
    await ask(this.cluster, CONTROLLER, { apiKey: ApiKey.DeleteTopics, apiVersion: 5, body })
    return transcript
  }

  private async send({ move, client, version, isMalformed }: Step, asking: Asking): Promise<Call> {
    const request = {
      apiKey: move.apiKey,
      apiVersion: version,
      body: asking.body,
      damage: isMalformed ? cut : undefined,
    }
    const connection = this.connectionOf(client, asking.broker ?? COORDINATOR)
    for (let repetitions = 0; ; repetitions++) {
      const call = await connection.send(request, asking.mayWait === true ? this.pace.pauseMs : undefined)
      const isBusy = typeof call.answer === 'object' && asking.isBusy?.(call.answer as never) === true
      if (!isBusy || repetitions === MAX_REPETITIONS) return call
      await this.cluster.wait(REPEAT_MS)
    }
  }

  private connectionOf(client: number, broker: number): Connection {
    const name = `${client} ${broker}`
    if (this.latest.get(name)?.isFree !== true) {
      this.opened.push(new Connection(this.cluster, broker, `client${client}`))
      this.latest.set(name, this.opened.at(-1)!)
    }
    return this.latest.get(name)!
  }

  /** In the order of the requests, which is the same with both clusters. */
  private learn(): void {
    for (const one of this.asked) {
      if (one.isLearned || typeof one.call.answer !== 'object') continue
      one.isLearned = true
      one.asking.learn?.(one.call.answer as never)
    }
  }

  private exchangeOf({ step, asking, call }: Asked): Exchange {
    const { move, client, version, isMalformed } = step
    const api = apiName(move.apiKey)
    const sent = projectMessage<object>(`${api}Request`, version, asking.body)
    const request = withPlaceholders(isMalformed ? { ...sent, isCutShort: true } : sent, this.memory)
    const answer = withPlaceholders(call.answer, this.memory, 'sorted')
    return { api, version, client, broker: asking.broker ?? COORDINATOR, request, answer }
  }
}

/** Without its last byte, and with the length of what is left. */
export function cut(bytes: Uint8Array): Uint8Array {
  const shorter = Buffer.from(bytes.subarray(0, -1))
  shorter.writeInt32BE(shorter.length - 4)
  return shorter
}

/** Those with a restart share one, which takes Kafka many seconds. */
export async function hold(cluster: Cluster, all: readonly Conversation[], pace: Pace): Promise<Transcript[]> {
  const transcripts: Transcript[] = []
  const interrupted: (readonly [number, Dialogue])[] = []
  const together = cluster.isReal ? pace.together : 1
  // Those with a restart come last, so that nothing of theirs expires meanwhile.
  const order = [...all.keys()].sort((a, b) => Number(!!all[a]!.afterRestart) - Number(!!all[b]!.afterRestart))
  await forEach(order, together, async index => {
    const dialogue = new Dialogue(cluster, pace)
    await dialogue.take(all[index]!.steps)
    if (all[index]!.afterRestart === undefined) transcripts[index] = await dialogue.end()
    else interrupted.push([index, dialogue])
  })
  if (interrupted.length === 0) return transcripts
  await Promise.all(interrupted.map(([, dialogue]) => dialogue.hangUpInTurn()))
  await cluster.restart()
  await awaitCoordinators(cluster)
  const warmUp = new Dialogue(cluster, pace)
  await warmUp.take(SHARE_WARM_UP)
  await warmUp.end()
  await forEach(interrupted, together, async ([index, dialogue]) => {
    await dialogue.take(all[index]!.afterRestart!)
    const before = all[index]!.steps.length
    transcripts[index] = (await dialogue.end()).map((one, at) => (at < before ? one : { ...one, isAfterRestart: true }))
  })
  return transcripts
}

async function forEach<T>(values: readonly T[], together: number, work: (value: T) => Promise<void>): Promise<void> {
  const left = values.values()
  await Promise.all(
    Array.from({ length: together }, async () => {
      for (const value of left) await work(value)
    }),
  )
}
