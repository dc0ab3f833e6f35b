/**
 * Creates, extends and deletes topics by writing their znodes; the controller's watches do the rest (AdminZkClient).
 * None of these writes is fenced. All throw ApiError and KeeperError.
 */
import type { Task } from '../../../base/task.ts'
import { topicNamesCollide } from '../../../config/topic.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { uuidFromDraws } from '../../protocol/uuid.ts'
import { ANY_VERSION } from '../ensemble/session.ts'
import { type Configs, controllerCheck, writeConfigs } from './entity-configs.ts'
import type { KafkaZkClient } from './kafka-zk-client.ts'
import { observeConfigs } from './observe-configs.ts'
import { configPath, deleteTopicPath, topicPath, TOPICS_PATH } from './paths.ts'
import { ConfigEntityZNode, replicaAssignment, type TopicAssignment, TopicZNode } from './zk-data.ts'
import { orThrow, type ZkResponse } from './zookeeper-client.ts'

export const topicExistsError = (topic: string): ApiError =>
  new ApiError(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${topic}' already exists.`)

export class AdminZkClient {
  private readonly zk: KafkaZkClient
  private draws = 0

  constructor(zk: KafkaZkClient) {
    this.zk = zk
  }

  /** Another number with each call. */
  draw(purpose: string): number {
    const { env } = this.zk
    return env.draw(purpose, env.incarnation, this.draws++)
  }

  /** @throws ApiError if a topic has the name, or one that differs only in `.` and `_` */
  *checkNameIsFree(topic: string): Task<void> {
    const { zk } = this
    if (yield* zk.pathExists(deleteTopicPath(topic)))
      throw new ApiError(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${topic}' is marked for deletion.`)
    if (yield* zk.pathExists(topicPath(topic))) throw topicExistsError(topic)
    if (!/[._]/.test(topic)) return
    const { children = [] } = orThrow(
      yield* zk.client.request({ op: 'getChildren', path: TOPICS_PATH, watch: false }),
      TOPICS_PATH,
    )
    if (children.includes(topic)) throw topicExistsError(topic)
    const colliding = children.filter(other => topicNamesCollide(topic, other)).join(', ')
    if (colliding !== '')
      throw new ApiError(
        ErrorCode.INVALID_TOPIC_EXCEPTION,
        `Topic '${topic}' collides with existing topics: ${colliding}`,
      )
  }

  /**
   * Writes the configs, then the assignment.
   *
   * Known issue unconditional-znode-write: a creation that loses the race for the name has already replaced the configs
   * of the winner. With the fix, both writes are one.
   */
  *createTopic(topic: string, configs: Configs, replicas: readonly (readonly number[])[]): Task<void> {
    const { zk } = this
    const { env } = zk
    const draw = (): number => this.draw('topic-id')
    const topicId = uuidFromDraws(draw(), draw(), draw(), draw())
    const data = TopicZNode.encode({ topicId, partitions: new Map(replicas.map(replicaAssignment).entries()) })
    yield* env.pause('znode-update')
    const began = env.now()
    let response: ZkResponse
    let hasReplacedConfigs = false
    if (env.fixes.has('unconditional-znode-write')) response = yield* this.createAtomically(topic, configs, data)
    else {
      hasReplacedConfigs = (yield* writeConfigs(zk, { type: 'topics', name: topic }, configs))!.version > 0
      response = yield* zk.createRecursive(topicPath(topic), data)
    }
    if (response.code === 'OK') return
    // Known issue create-topic-meets-own-write: Kafka does not look whose topic it is.
    if (response.wasRepeated && env.fixes.has('create-topic-meets-own-write')) {
      if ((yield* zk.getTopicAssignments([topic])).get(topic)?.topicId === topicId) return
    } else if (response.wasRepeated) env.observe({ kind: 'zk-create-topic-met-own-write', topic })
    // All brokers give an internal topic the same configs.
    if (hasReplacedConfigs && !response.wasRepeated && !topic.startsWith('__'))
      env.observe({ kind: 'zk-update-overwritten', path: configPath('topics', topic), topic, ageUs: env.now() - began })
    throw topicExistsError(topic)
  }

  /** Returns the response, which is OK or NODEEXISTS. */
  private *createAtomically(topic: string, configs: Configs, data: string): Task<ZkResponse> {
    const { zk } = this
    const path = configPath('topics', topic)
    const check = yield* controllerCheck(zk)
    yield* zk.createRecursive(path)
    const response = yield* zk.client.request({
      op: 'multi',
      operations: [
        check,
        { op: 'create', path: topicPath(topic), data, mode: 'persistent' },
        { op: 'setData', path, data: ConfigEntityZNode.encode(configs), version: ANY_VERSION },
      ],
    })
    if (response.code === 'NODEEXISTS') return response
    observeConfigs(zk.env, { type: 'topics', name: topic }, configs, orThrow(response, path).results![2]!.stat!)
    return response
  }

  /**
   * Appends partitions to the assignment that was read at `version`. Returns false if that has changed since.
   *
   * Known issue unconditional-znode-write: Kafka writes at any version, and so undoes a reassignment that has begun in
   * between. It never returns false.
   */
  *addPartitions(
    topic: string,
    existing: TopicAssignment & { readonly version: number },
    added: readonly (readonly number[])[],
  ): Task<boolean> {
    const { zk } = this
    const { env } = zk
    const path = topicPath(topic)
    const partitions = new Map(existing.partitions)
    for (const replicas of added) partitions.set(partitions.size, replicaAssignment(replicas))
    yield* env.pause('znode-update')
    const began = env.now()
    const topicId = (yield* zk.getTopicAssignments([topic])).get(topic)?.topicId
    const data = TopicZNode.encode({ topicId, partitions })
    const isFixed = env.fixes.has('unconditional-znode-write')
    if (isFixed && topicId !== existing.topicId) return false
    const response = yield* zk.client.request({
      op: 'setData',
      path,
      data,
      version: isFixed ? existing.version : ANY_VERSION,
    })
    if (response.code === 'BADVERSION' && !response.wasRepeated) return false
    // After a repeat the conflict may be with the first attempt. Other data leaves the outcome unknown.
    if (response.code === 'BADVERSION' && (yield* zk.getData(path))?.data === data) return true
    if (orThrow(response, path).stat!.version !== existing.version + 1 || topicId !== existing.topicId)
      env.observe({ kind: 'zk-update-overwritten', path, topic, ageUs: env.now() - began })
    return true
  }

  /** Marks a topic for deletion, unless it is marked. */
  *deleteTopic(topic: string): Task<void> {
    if (!(yield* this.zk.pathExists(topicPath(topic)))) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    yield* this.zk.env.pause('znode-update')
    yield* this.zk.createRecursive(deleteTopicPath(topic))
  }
}
