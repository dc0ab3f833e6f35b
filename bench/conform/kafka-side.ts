/** Holds conversations with Apache Kafka. Its servers start when the first conversation needs them. */
import { THREE_BROKERS } from './cluster.ts'
import { ControllerDialogues } from './controller/controller-dialogue.ts'
import { LONE_CONTROLLER } from './controller/lone-controller.ts'
import type { Conversation } from './conversation.ts'
import { hold, type Pace, type Transcript } from './dialogue.ts'
import { createInternalTopics } from './internal-topics.ts'
import { KafkaServers } from './kafka-servers.ts'
import { RealCluster } from './real-cluster.ts'

export class KafkaSide {
  private readonly started: KafkaServers[] = []
  private cluster: RealCluster | undefined = undefined
  private controller: ControllerDialogues | undefined = undefined

  async hold(all: readonly Conversation[], pace: Pace): Promise<Transcript[]> {
    const transcripts = new Map<Conversation, Transcript>()
    const forBrokers = all.filter(({ isForController }) => !isForController)
    if (forBrokers.length > 0) {
      const held = await hold(await this.threeBrokers(), forBrokers, pace)
      forBrokers.forEach((conversation, at) => transcripts.set(conversation, held[at]!))
    }
    for (const conversation of all.filter(({ isForController }) => isForController))
      transcripts.set(conversation, await (await this.loneController()).hold(conversation))
    return all.map(conversation => transcripts.get(conversation)!)
  }

  close(): void {
    this.cluster?.close()
    this.controller?.close()
    for (const servers of this.started) servers.remove()
  }

  private async threeBrokers(): Promise<RealCluster> {
    if (this.cluster === undefined) {
      this.started.push(await KafkaServers.start(THREE_BROKERS))
      this.cluster = new RealCluster(this.started.at(-1)!)
      await createInternalTopics(this.cluster)
    }
    return this.cluster
  }

  private async loneController(): Promise<ControllerDialogues> {
    if (this.controller === undefined) {
      this.started.push(await KafkaServers.start(LONE_CONTROLLER))
      this.controller = await ControllerDialogues.start(new RealCluster(this.started.at(-1)!))
    }
    return this.controller
  }
}
