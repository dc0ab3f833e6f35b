/**
 * The promises of Zab: a committed write is in the history of every later leader, a zxid names one write, and a server
 * that begins to serve has exactly the znodes that the history up to its zxid makes.
 */
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { ClusterShadow } from '../cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext } from '../invariant-monitor.ts'
import type { ObservedStep } from '../partition-shadow.ts'
import { describeWrite, type ObservedWrite, zxidText } from './write-history.ts'

/** ZooKeeper creates these without a write. */
const BUILT_IN = /^\/(zookeeper(\/|$)|$)/

export class EnsembleAgreement extends InvariantMonitor {
  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('ensemble-agreement', context, cluster)
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    const { lost, reused } = this.cluster.znodes.history
    if (lost.length > 0) this.reportLoss(lost, event.kind === 'zk-role', node, time)
    if (reused !== undefined && this.isNew(undefined, node, 'zxid')) this.reportReuse(reused, node, time)
    if (event.kind === 'zk-tree') this.checkTree(event, node, time)
  }

  private reportLoss(lost: readonly ObservedWrite[], isNewLeader: boolean, node: string, time: number): void {
    const first = lost.find(({ changes }) => changes.length > 0) ?? lost[0]!
    const write = describeWrite(first)
    const leader = isNewLeader ? node : 'the next leader'
    this.report('lost-znode-write', undefined, node, time, {
      title: `ZooKeeper has lost ${write}, which was committed.`,
      evidence: { zxids: lost.map(({ zxid }) => zxidText(zxid)), znode: '/' },
      before: [proposal(first)],
      event: isNewLeader
        ? `${node} leads the ensemble without ${write}.`
        : `${node} commits ${write}, which the next leader lacks.`,
      contradiction:
        `Every later leader has ${write}, because a majority has acknowledged it; however, ` + `${leader} lacks it.`,
    })
  }

  private reportReuse(earlier: ObservedWrite, node: string, time: number): void {
    const zxid = zxidText(earlier.zxid)
    this.report('divergent-znodes', undefined, node, time, {
      title: `Two writes to ZooKeeper have the zxid ${zxid}.`,
      evidence: { zxid, nodes: [earlier.host, node], znode: '/' },
      before: [proposal(earlier)],
      event: `${node} proposes another write as ${zxid}.`,
      contradiction:
        `Servers with the zxid ${zxid} have the same write, because each leader has an epoch of its own; however, ` +
        `${node} uses the zxid again.`,
    })
  }

  /** Sessions and refused writes change no znode, and later writes may hide a difference. */
  private reportHistory(zxid: number, node: string, time: number): void {
    const at = zxidText(zxid)
    this.report('divergent-znodes', undefined, node, time, {
      title: `${node} has applied other writes up to ${at} than the leader that proposed it.`,
      evidence: { zxid: at, znode: '/' },
      event: `${node} begins to serve at ${at}.`,
      contradiction:
        `Servers at ${at} have applied the same writes, because each takes over the history of its leader; ` +
        `however, the hash of the writes of ${node} differs.`,
    })
  }

  private checkTree({ zxid, mzxids, history }: ObservationOf<'zk-tree'>, node: string, time: number): void {
    const expected = this.cluster.znodes.history.znodesAt(zxid)
    const path = [...expected.keys(), ...Object.keys(mzxids)].find(
      one => mzxids[one] !== expected.get(one)?.modified.zxid && !BUILT_IN.test(one),
    )
    const last = this.cluster.znodes.history.writeAt(zxid)
    if ((path === undefined && history === (last?.history ?? 0)) || !this.isNew(undefined, node, 'tree')) return
    if (path === undefined) return this.reportHistory(zxid, node, time)
    const wanted = expected.get(path)?.modified
    const words = (mzxid: number | undefined): string =>
      mzxid === undefined ? `no ${path}` : `${path} as of ${zxidText(mzxid)}`
    const stray = this.cluster.znodes.history.writeAt(mzxids[path] ?? -1)
    this.report('divergent-znodes', undefined, node, time, {
      title: `${node} serves other znodes than the committed writes make: it has ${words(mzxids[path])}.`,
      evidence: { path, zxid: zxidText(zxid), expected: wanted?.zxid ?? null, found: mzxids[path] ?? null, znode: '/' },
      before: [wanted && proposal(wanted), stray && proposal(stray)],
      event: `${node} begins to serve at ${zxidText(zxid)}, and has ${words(mzxids[path])}.`,
      contradiction:
        `A server at ${zxidText(zxid)} has ${words(wanted?.zxid)}, because all apply the same writes in the same ` +
        `order; however, ${node} has ${words(mzxids[path])}.`,
    })
  }
}

export function proposal(write: ObservedWrite): ObservedStep {
  const { host, time } = write
  return { time, text: `${host} proposes ${describeWrite(write)}.`, observed: { kind: 'zk-proposed', host } }
}
