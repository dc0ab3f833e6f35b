/**
 * Holds conversations with a lone controller. The response to a request also contains what the controller has appended
 * to the metadata log because of it.
 */
import { decodeEnvelopeResponse } from '../../../src/kafka/controller/envelope.ts'
import { ApiKey, apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import type { EnvelopeResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { type Cluster, CONTROLLER } from '../cluster.ts'
import { Connection } from '../connection.ts'
import type { Conversation, Step } from '../conversation.ts'
import { cut, type Exchange, type Transcript } from '../dialogue.ts'
import { Dice } from '../dice.ts'
import { withPlaceholders } from '../placeholders.ts'
import { type ControllerAsking, ControllerMemory } from './controller-memory.ts'
import { type Batch, MetadataFollower } from './metadata-follower.ts'
import { WARM_UP } from './moves/brokers.ts'
import { relative, relativeBatches } from './relative.ts'

const OF_QUORUM = /Vote|Quorum|Fetch/

export class ControllerDialogues {
  private readonly cluster: Cluster
  private readonly follower: MetadataFollower
  private readonly connections = new Map<number, Connection>()

  private constructor(cluster: Cluster) {
    this.cluster = cluster
    this.follower = new MetadataFollower(cluster)
  }

  /** Gives a new controller a past: a snapshot, a block of producer ids, and an earlier epoch. */
  static async start(cluster: Cluster): Promise<ControllerDialogues> {
    const dialogues = new ControllerDialogues(cluster)
    await dialogues.follower.awaitRegistration()
    const memory = dialogues.newMemory()
    for (const move of WARM_UP) {
      await dialogues.take({ move, client: 0, version: move.versions![1], seed: '', isMalformed: false }, memory)
      await dialogues.follower.awaitSnapshot()
    }
    await dialogues.cleanUp(memory)
    return dialogues
  }

  async hold({ seed, steps, afterRestart }: Conversation): Promise<Transcript> {
    const memory = this.newMemory()
    const transcript: Exchange[] = []
    try {
      for (const step of steps) transcript.push(await this.take(step, memory))
      if (afterRestart !== undefined) {
        await this.cluster.restart()
        await this.follower.awaitRegistration()
        for (const step of afterRestart) transcript.push(await this.take(step, memory))
      }
      await this.cleanUp(memory)
    } catch (cause) {
      throw new Error(`conversation ${seed} broke off after ${transcript.length} requests`, { cause })
    }
    return transcript
  }

  close(): void {
    for (const connection of this.connections.values()) connection.close()
    this.follower.close()
  }

  private newMemory(): ControllerMemory {
    return new ControllerMemory(this.follower.position, this.cluster.addressOf(CONTROLLER))
  }

  private async take(step: Step, memory: ControllerMemory): Promise<Exchange> {
    const { move, client, version, seed, isMalformed } = step
    const { body, inner, learn }: ControllerAsking = move.draw({ dice: new Dice(seed), memory, client, version })
    const request = { apiKey: move.apiKey, apiVersion: version, body, damage: isMalformed ? cut : undefined }
    const { answer } = await this.connectionOf(client).send(request)
    if (typeof answer === 'object') learn?.(answer as never)
    const appended = await this.follower.catchUp()
    learnFrom(appended, memory)

    const api = apiName(move.apiKey)
    const isOfQuorum = OF_QUORUM.test(apiName(inner?.apiKey ?? move.apiKey))
    const sent = {
      ...projectMessage<object>(`${api}Request`, version, body),
      ...(inner && { requestData: inner }),
      ...(isMalformed && { isCutShort: true }),
    }
    const opened = inner !== undefined && typeof answer === 'object' ? open(answer as EnvelopeResponse, inner) : answer
    const response = relative(opened, memory, isOfQuorum)
    const whole =
      typeof response === 'string' ? response : { ...response!, appended: relativeBatches(appended, memory) }
    return {
      api,
      version,
      client,
      broker: CONTROLLER,
      request: withPlaceholders(relative(sent, memory, isOfQuorum), memory),
      answer: withPlaceholders(whole, memory, 'sorted'),
    }
  }

  private connectionOf(client: number): Connection {
    if (this.connections.get(client)?.isFree !== true)
      this.connections.set(client, new Connection(this.cluster, CONTROLLER, `client${client}`))
    return this.connections.get(client)!
  }

  /** The next conversation finds no topic and no broker. */
  private async cleanUp(memory: ControllerMemory): Promise<void> {
    const { follower } = this
    const topicNames = [...memory.image.topicIds.keys()]
    // This clears the ELRs. An election fails if it finds a broker there that is no longer a replica.
    const configs = [{ name: 'min.insync.replicas', value: '9' }]
    const resources = topicNames.map(resourceName => ({ resourceType: 2, resourceName, configs }))
    await follower.ask({ apiKey: ApiKey.IncrementalAlterConfigs, apiVersion: 1, body: { resources } })
    for (const brokerId of memory.image.brokers.keys())
      await follower.ask({ apiKey: ApiKey.UnregisterBroker, apiVersion: 0, body: { brokerId } })
    await follower.ask({ apiKey: ApiKey.DeleteTopics, apiVersion: 5, body: { topicNames, timeoutMs: 30_000 } })
    learnFrom(await follower.catchUp(), memory)
    if (memory.image.brokers.size + memory.image.topics.size > 0) throw new Error('brokers or topics are left')
  }
}

function learnFrom(batches: readonly Batch[], memory: ControllerMemory): void {
  for (const record of batches.flatMap(({ records }) => records)) {
    memory.image.apply(record)
    if (record.type === 'TopicRecord') memory.learnTopic(record.data.name, record.data.topicId)
  }
}

function open(envelope: EnvelopeResponse, { apiKey, apiVersion }: NonNullable<ControllerAsking['inner']>): object {
  if (envelope.responseData === null) return envelope
  return { ...envelope, responseData: decodeEnvelopeResponse(apiKey, apiVersion, envelope) }
}
