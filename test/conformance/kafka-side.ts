/** Holds conversations with Apache Kafka. Its servers start when the first conversation needs them. */
import type { Setup } from './cluster.ts'
import { ControllerDialogues } from './controller/controller-dialogue.ts'
import { LONE_CONTROLLER } from './controller/lone-controller.ts'
import type { Conversation } from './conversation.ts'
import { hold, type Pace, type Transcript } from './dialogue.ts'
import { createInternalTopics } from './internal-topics.ts'
import { KafkaServers } from './kafka-servers.ts'
import { RealCluster } from './real-cluster.ts'

export class KafkaSide {
  private readonly setup: Setup
  private readonly started: KafkaServers[] = []
  private cluster: RealCluster | undefined = undefined
  private controller: ControllerDialogues | undefined = undefined

  /** `setup`: the cluster with the three brokers. */
  constructor(setup: Setup) {
    this.setup = setup
  }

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

  private async start(setup: Setup): Promise<RealCluster> {
    this.started.push(await KafkaServers.prepare(setup))
    const cluster = new RealCluster(this.started.at(-1)!)
    await cluster.start()
    return cluster
  }

  private async threeBrokers(): Promise<RealCluster> {
    if (this.cluster === undefined) {
      this.cluster = await this.start(this.setup)
      await createInternalTopics(this.cluster)
    }
    return this.cluster
  }

  private async loneController(): Promise<ControllerDialogues> {
    if (this.controller === undefined) {
      this.controller = await ControllerDialogues.start(await this.start(LONE_CONTROLLER))
    }
    return this.controller
  }
}
