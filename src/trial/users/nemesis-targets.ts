/** Finds the hosts that the `nemesis` of a user's workload names, directly or by their role. */
import type { FaultTarget } from '../../../workloads/user/nemesis-context.ts'
import type { UserCode } from '../../../workloads/contract.ts'
import { closest } from '../../base/text/closest.ts'
import { partitionForId } from '../../base/java-hash.ts'
import { below } from '../../base/random.ts'
import { shownValue } from '../../base/text/shown-value.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ClusterView } from '../../nemesis/ports.ts'
import type { Plan } from '../../plan/plan.ts'

const ROLES = ['any-broker', 'any-client', 'active-controller']
const OTHER_ROLES = '{ leaderOf: topic, partition }, { coordinatorOfGroup: id } or { coordinatorOfTransaction: id }'

export class NemesisTargets {
  /** The hosts of the user's own clients. */
  readonly clients: readonly string[]
  private readonly plan: Plan
  private readonly view: ClusterView
  private readonly labels: UserCode['hosts']

  constructor(plan: Plan, view: ClusterView, labels: UserCode['hosts']) {
    this.plan = plan
    this.view = view
    this.labels = labels
    this.clients = plan.clients.map(({ host }) => host).filter(host => labels[host]?.program !== undefined)
  }

  readonly nameOf = (host: string): string => this.labels[host]?.label ?? host

  /**
   * @param draw chooses among several hosts
   * @returns undefined if no host has the role now
   * @throws TrialError('config') for a target that the trial does not have
   */
  hostOf(target: FaultTarget, draw: number): string | undefined {
    if (typeof target === 'string') return this.named(target, draw)
    const { offsetsTopicNumPartitions: offsets, transactionStateLogNumPartitions: states } = this.plan.cluster.server
    const { leaderOf, partition = 0, coordinatorOfGroup, coordinatorOfTransaction } = Object(target)
    if (typeof leaderOf === 'string') return this.leaderOf(leaderOf, partition)
    if (typeof coordinatorOfGroup === 'string')
      return this.view.leaderOf('__consumer_offsets', partitionForId(coordinatorOfGroup, offsets))
    if (typeof coordinatorOfTransaction === 'string')
      return this.view.leaderOf('__transaction_state', partitionForId(coordinatorOfTransaction, states))
    throw new TrialError('config', `${shownValue(target)} is no target`, `give a name, ${OTHER_ROLES}`)
  }

  private named(name: string, draw: number): string | undefined {
    const hosts = [...this.plan.clients, ...this.plan.cluster.servers].map(({ host }) => host)
    const host = hosts.find(one => this.nameOf(one) === name) ?? hosts.find(one => one === name)
    if (host !== undefined) return host
    if (name === 'active-controller') return this.view.activeController
    const among = name === 'any-broker' ? this.view.brokers : name === 'any-client' ? this.clients : undefined
    if (among !== undefined) return among[below(draw, among.length)]
    const known = [...hosts.map(this.nameOf), ...ROLES]
    const near = closest(name, known)
    throw new TrialError(
      'config',
      `there is no client, server or role called '${name}'`,
      `${near === undefined ? '' : `did you mean '${near}'? `}This trial has ${known.join(', ')}`,
    )
  }

  private leaderOf(topic: string, partition: number): string | undefined {
    const { plan, view } = this
    const exists =
      plan.topics.some(({ name, partitions }) => name === topic && partition in Array.from({ length: partitions })) ||
      view.partitions().some(one => one.topic === topic && one.partition === partition)
    if (exists) return view.leaderOf(topic, partition)
    throw new TrialError(
      'config',
      `there is no partition ${topic}-${String(partition)}`,
      `the topics are ${plan.topics.map(({ name }) => name).join(', ')}; set \`partitions\` to fix their size`,
    )
  }
}
