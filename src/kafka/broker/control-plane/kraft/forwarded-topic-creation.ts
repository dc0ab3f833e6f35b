/** Has the active controller create missing topics. Sends at most one CreateTopics request per topic at a time. */
import type { ServerConfig } from '../../../../config/cluster.ts'
import { behaviourOf } from '../../../../config/revision.ts'
import type { ControllerChannel } from '../../../controller/controller-channel.ts'
import { encodeEnvelope } from '../../../controller/envelope.ts'
import { ApiKey, apiVersions } from '../../../protocol/api-keys.ts'
import { shapeOf, type TopicCreation } from '../../topic-creation.ts'

const REQUEST_TIMEOUT_MS = 30_000

export class ForwardedTopicCreation implements TopicCreation {
  private readonly server: ServerConfig
  private readonly channel: Pick<ControllerChannel, 'send'>
  private readonly inFlight = new Set<string>()

  constructor(server: ServerConfig, channel: Pick<ControllerChannel, 'send'>) {
    this.server = server
    this.channel = channel
  }

  create(topic: string): void {
    const names = this.begin([topic])
    if (names.length > 0) this.end(names, this.channel.send(ApiKey.CreateTopics, this.requestFor(names)))
  }

  /** The envelope names the client, so the client's quota applies. */
  createFor(clientId: string | null, topics: readonly string[]): undefined {
    const names = this.begin(topics)
    if (names.length === 0) return
    const envelope = encodeEnvelope(
      {
        apiKey: ApiKey.CreateTopics,
        apiVersion: apiVersions(ApiKey.CreateTopics).max,
        correlationId: 0,
        clientId,
        body: this.requestFor(names),
      },
      behaviourOf(this.server).hasExactResponses,
    )
    this.end(names, this.channel.send(ApiKey.Envelope, envelope))
  }

  /** Returns the topics that no other request is creating. */
  private begin(topics: readonly string[]): string[] {
    const names = topics.filter(topic => !this.inFlight.has(topic))
    for (const name of names) this.inFlight.add(name)
    return names
  }

  private end(names: readonly string[], reply: ReturnType<ControllerChannel['send']>): void {
    reply.onSettled(() => names.forEach(name => this.inFlight.delete(name)))
  }

  private requestFor(names: readonly string[]): object {
    const topics = names.map(name => {
      const { numPartitions, replicationFactor, configs } = shapeOf(name, this.server)
      return {
        name,
        numPartitions,
        replicationFactor,
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
      }
    })
    return { timeoutMs: REQUEST_TIMEOUT_MS, topics }
  }
}
