/** Holds conversations with one cluster, and writes down what was asked and answered. */
import { ApiKey, apiName } from '../../src/kafka/protocol/api-keys.ts'
import { frameShape } from '../../src/kafka/protocol/frame-bytes.ts'
import { batchesOf } from './batches.ts'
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
  readonly memory = new Memory(`q${(dialogues++).toString(36).padStart(5, '0')}_`)
  private readonly cluster: Cluster
  private readonly pace: Pace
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
      if (asking.settles === 'replicas') await this.awaitReplicas()
      if (asking.settles === 'groups') await writeToGroupLog(this.cluster)
      // A broker ends the sessions of a closed connection in the background.
      const isAtWork = asking.settles === 'background' || call.answer === 'connection closed'
      if (isAtWork || this.asked.some(one => !one.call.isDone)) await this.cluster.wait(this.pace.pauseMs)
      this.learn()
    }
  }

  /** Followers get their roles and catch up, and the controller acts on the new ISR. */
  private async awaitReplicas(): Promise<void> {
    await this.cluster.spreadMetadata()
    await this.cluster.wait(2 * this.pace.pauseMs)
    await this.cluster.spreadMetadata()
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

  end(): Transcript {
    const transcript = this.asked.map(one => this.exchangeOf(one))
    this.hangUp()
    return transcript
  }

  async deleteTopics(): Promise<void> {
    const body = { topicNames: TOPICS.map(name => this.memory.name(name)), timeoutMs: 30_000 }
    await ask(this.cluster, CONTROLLER, { apiKey: ApiKey.DeleteTopics, apiVersion: 5, body })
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
    const sent = frameShape(false, move.apiKey, version).message.transfer(asking.body) as object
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
  const interrupted = new Map<number, Dialogue>()
  const inBatches = async (indexes: readonly number[], work: (index: number) => Promise<Dialogue | undefined>) => {
    for (const batch of batchesOf(indexes, all, cluster.isReal ? pace.together : 1)) {
      const ended: Dialogue[] = []
      await forEach(batch.indexes, batch.together, async index => {
        const dialogue = await work(index)
        if (dialogue !== undefined && batch.keepsTopics) ended.push(dialogue)
        else await dialogue?.deleteTopics()
      })
      await forEach(ended, batch.together, dialogue => dialogue.deleteTopics())
    }
  }
  const begin = async (index: number): Promise<Dialogue | undefined> => {
    const dialogue = new Dialogue(cluster, pace)
    await all[index]!.prepare?.(cluster, dialogue.memory)
    await dialogue.take(all[index]!.steps)
    if (all[index]!.afterRestart !== undefined) return void interrupted.set(index, dialogue)
    transcripts[index] = dialogue.end()
    return dialogue
  }
  // Those with a restart come last, so that nothing of theirs expires meanwhile.
  for (const restarts of [false, true])
    await inBatches(
      [...all.keys()].filter(at => (all[at]!.afterRestart !== undefined) === restarts),
      begin,
    )
  if (interrupted.size === 0) return transcripts
  await Promise.all([...interrupted.values()].map(dialogue => dialogue.hangUpInTurn()))
  await cluster.restart()
  await awaitCoordinators(cluster)
  if (cluster.setup.metadata === 'kraft') {
    const warmUp = new Dialogue(cluster, pace)
    await warmUp.take(SHARE_WARM_UP)
    warmUp.end()
    await warmUp.deleteTopics()
  }
  await inBatches([...interrupted.keys()], async index => {
    const dialogue = interrupted.get(index)!
    await dialogue.take(all[index]!.afterRestart!)
    const before = all[index]!.steps.length
    transcripts[index] = dialogue.end().map((one, at) => (at < before ? one : { ...one, isAfterRestart: true }))
    return dialogue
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
