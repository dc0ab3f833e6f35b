/**
 * Creates internal topics, and those that Metadata asks for, in ZooKeeper mode: whichever broker is asked writes the
 * znodes itself (AutoTopicCreationManager#createTopicsInZk).
 */
import { Future, type Task } from '../../../../../base/task.ts'
import { ApiKey } from '../../../../protocol/api-keys.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { MutationQuota } from '../../../../quota/mutation-quotas.ts'
import { type CreationErrors, shapeOf, type TopicCreation } from '../../../topic-creation.ts'
import { type AdminContext, outcomeOf } from './admin-context.ts'
import { createTopic } from './create-topics.ts'

/** A version of CreateTopics whose quota throttles and never refuses. */
const PERMISSIVE_VERSION = 0

export class AutoTopicCreation implements TopicCreation {
  private readonly context: AdminContext
  private readonly inFlight = new Set<string>()

  constructor(context: AdminContext) {
    this.context = context
  }

  /** Unlike Kafka, FindCoordinator responds without waiting for the writes; the response is the same. */
  create(topic: string): void {
    this.begin([topic], undefined)
  }

  createFor(clientId: string | null, topics: readonly string[]): Future<CreationErrors> {
    const { mutationQuotas, broker } = this.context
    return this.begin(topics, mutationQuotas.quotaFor(broker.image, ApiKey.CreateTopics, PERMISSIVE_VERSION, clientId))
  }

  private begin(topics: readonly string[], quota: MutationQuota | undefined): Future<CreationErrors> {
    const names = [...new Set(topics)].filter(topic => !this.inFlight.has(topic))
    if (names.length === 0) return Future.completed(new Map())
    for (const name of names) this.inFlight.add(name)
    const errors = new Future<CreationErrors>()
    this.context.zk.env.spawn('auto-create-topics', this.createAll(names, quota, errors))
    return errors
  }

  private *createAll(names: string[], quota: MutationQuota | undefined, done: Future<CreationErrors>): Task<void> {
    const errors = new Map<string, number>()
    for (const name of names) {
      const shape = shapeOf(name, this.context.broker.cluster.server)
      const configs = Object.entries(shape.configs).map(([key, value]) => ({ name: key, value }))
      const topic = { ...shape, name, assignments: [], configs }
      const { errorCode } = yield* outcomeOf(createTopic(this.context, topic, { quota, validateOnly: false }))
      const exists = errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS
      errors.set(name, exists ? ErrorCode.LEADER_NOT_AVAILABLE : errorCode)
    }
    for (const name of names) this.inFlight.delete(name)
    done.complete(errors)
  }
}
