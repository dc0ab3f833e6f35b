/** The requests of clients that a broker in ZooKeeper mode serves by reading and writing znodes (ZkAdminManager). */
import type { Task } from '../../../../../base/task.ts'
import { ApiKey, type ApiName } from '../../../../protocol/api-keys.ts'
import { MutationQuotas } from '../../../../quota/mutation-quotas.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { AdminZkClient } from '../../../../zookeeper/metadata/admin-zk-client.ts'
import type { KafkaZkClient } from '../../../../zookeeper/metadata/kafka-zk-client.ts'
import type { BrokerContext } from '../../../broker-context.ts'
import { Purgatory } from '../../../purgatory.ts'
import type { TopicCreation } from '../../../topic-creation.ts'
import type { AdminContext, LocalController } from './admin-context.ts'
import { AutoTopicCreation } from './auto-topic-creation.ts'
import { describeClientQuotas, handleAlterClientQuotas } from './client-quotas.ts'
import { describeConfigs, handleAlterConfigs } from './configs.ts'
import { handleCreatePartitions } from './create-partitions.ts'
import { handleCreateTopics } from './create-topics.ts'
import { handleDeleteTopics } from './delete-topics.ts'
import { describeScram, handleAlterScramCredentials } from './scram-credentials.ts'

type AdminHandler<Api extends ApiName = ApiName> = (context: AdminContext, request: RpcRequest<Api>) => Task<void>

const HANDLERS: { readonly [Api in ApiName]?: AdminHandler<Api> } = {
  CreateTopics: handleCreateTopics,
  DeleteTopics: handleDeleteTopics,
  CreatePartitions: handleCreatePartitions,
  AlterConfigs: handleAlterConfigs,
  IncrementalAlterConfigs: handleAlterConfigs,
  DescribeConfigs: describeConfigs,
  AlterClientQuotas: handleAlterClientQuotas,
  DescribeClientQuotas: describeClientQuotas,
  AlterUserScramCredentials: handleAlterScramCredentials,
  DescribeUserScramCredentials: describeScram,
}

export class ZkAdmin {
  /** By API key. */
  readonly handlers = new Map<number, (request: RpcRequest) => void>()
  readonly topicCreation: TopicCreation
  private readonly delayedTopics: Purgatory

  /** Of `broker`, only `cluster` is read before the first request. */
  constructor(broker: BrokerContext, zk: KafkaZkClient, controller: () => LocalController) {
    const { env } = zk
    this.delayedTopics = new Purgatory(env)
    const context: AdminContext = {
      broker,
      zk,
      controller,
      topics: new AdminZkClient(zk),
      mutationQuotas: new MutationQuotas(env, broker.cluster.server),
      delayedTopics: this.delayedTopics,
    }
    this.topicCreation = new AutoTopicCreation(context)
    for (const [name, handle] of Object.entries(HANDLERS) as [ApiName, AdminHandler][])
      this.handlers.set(ApiKey[name], request => env.spawn('admin', handle(context, request)))
  }

  /** Call for each topic of an UpdateMetadata request, once the metadata cache has it. */
  topicUpdated(topic: string): void {
    this.delayedTopics.checkAndComplete(topic)
  }
}
