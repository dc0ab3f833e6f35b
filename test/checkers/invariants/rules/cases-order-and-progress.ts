/** Cases for the lower bound of the high watermark, and for the order of renumbered batches. */
import { DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import type { ObservationOf } from '../../../../src/simulator/api/observation.ts'
import { fetched, fetchOf, ORDERS, type RuleCase, type Wire } from './wire-fixture.ts'

const LAG_MS = DEFAULT_SERVER_CONFIG.replicaLagTimeMaxMs + 10

/** Broker 1 leads with the high watermark 5 and the end offset 7. */
const lead = (wire: Wire, minIsr = 2): Wire =>
  wire
    .see('configs-changed', { topic: 'orders', configs: { 'min.insync.replicas': `${minIsr}` } })
    .lead({ isr: [1, 2, 3] })
    .append(5)
    .append(6)
const fetch = (wire: Wire, follower: number, fetchOffset: number, result: object = {}): Wire =>
  Object.assign(wire, { connection: follower }).exchange('Fetch', fetchOf(follower, { fetchOffset }), fetched(result))
/** Broker 2 has all records, and broker 3 has been silent for too long. */
const stalled = (wire: Wire, minIsr = 2): Wire => fetch(lead(wire, minIsr), 2, 7).wait(LAG_MS)

function changeIsr(wire: Wire, { isr = [1, 2], commits = -1 } = {}): void {
  wire.see('isr-committed', { ...ORDERS, leaderEpoch: 3, isr, maximalIsr: isr })
  if (commits >= 0)
    wire.seeAtOnce({ kind: 'high-watermark', ...ORDERS, offset: commits, asLeader: true, maximalIsr: isr })
  wire.settle()
}

type Renumbered = Partial<ObservationOf<'client-renumbered'>>

const renumbered = (fromSequence: number, toSequence: number, fields: Renumbered = {}): Renumbered => ({
  kind: 'client-renumbered',
  ...ORDERS,
  producerId: 7,
  fromEpoch: 0,
  toEpoch: 1,
  fromSequence,
  toSequence,
  ...fields,
})

export const ORDER_AND_PROGRESS_CASES: Record<string, RuleCase> = {
  'commits-after-isr-change': (wire, isBad) => changeIsr(stalled(wire), { commits: isBad ? -1 : 7 }),
  'renumbers-in-order': (wire, isBad) =>
    wire.seeAtOnce(renumbered(4, 0), renumbered(isBad ? 6 : 5, 1), renumbered(isBad ? 5 : 6, 2)),
}

const WATERMARK: Record<string, RuleCase> = {
  'the high watermark stops short': (wire, isBad) => changeIsr(stalled(wire), { commits: isBad ? 6 : 7 }),
  'the high watermark moves only later': (wire, isBad) => {
    stalled(wire).see('isr-committed', { ...ORDERS, isr: [1, 2], maximalIsr: [1, 2] })
    wire.wait(isBad ? 1 : 0).seeAtOnce({ kind: 'high-watermark', ...ORDERS, offset: 7, asLeader: true, maximalIsr: [] })
    wire.settle()
  },
  'the ISR is just large enough': (wire, isBad) => changeIsr(stalled(wire, isBad ? 2 : 3)),
  'the ISR has really changed': (wire, isBad) =>
    changeIsr(fetch(stalled(wire), 3, 7), { isr: isBad ? [1, 2] : [1, 2, 3] }),
  'no replica outside the ISR is catching up': (wire, isBad) =>
    changeIsr(fetch(stalled(wire), 3, 5).wait(isBad ? LAG_MS : 0)),
  'a member of the first ISR has had its time to fetch': (wire, isBad) =>
    changeIsr(fetch(lead(wire), 2, 7).wait(isBad ? LAG_MS : 0)),
  'the fetch was accepted': (wire, isBad) =>
    changeIsr(fetch(lead(wire), 2, 7, isBad ? {} : { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }).wait(LAG_MS)),
  'the follower has not diverged': (wire, isBad) =>
    changeIsr(fetch(lead(wire), 2, 7, isBad ? {} : { divergingEpoch: { epoch: 2, endOffset: 5 } }).wait(LAG_MS)),
  'the follower has not gone back': (wire, isBad) => {
    stalled(wire).ask('Fetch', fetchOf(2, { fetchOffset: isBad ? 7 : 5 }))
    changeIsr(wire)
  },
  'no fetch on an older connection may count': (wire, isBad) => {
    const respond = Object.assign(lead(wire), { connection: 9 }).ask('Fetch', fetchOf(2, { fetchOffset: 5 }))
    if (isBad) respond(fetched())
    changeIsr(fetch(wire, 2, 7).wait(LAG_MS))
  },
}

const RENUMBERING: Record<string, RuleCase> = {
  'both batches are of one partition': (wire, isBad) =>
    wire.seeAtOnce(renumbered(6, 0), renumbered(5, 1, { partition: isBad ? 0 : 1 })),
  'both batches are of one producer': (wire, isBad) =>
    wire.seeAtOnce(renumbered(6, 0), renumbered(5, 1, { producerId: isBad ? 7 : 8 })),
}

export const FURTHER_ORDER_AND_PROGRESS_CASES = [
  ...Object.entries(WATERMARK).map(([situation, run]) => ['commits-after-isr-change', situation, run] as const),
  ...Object.entries(RENUMBERING).map(([situation, run]) => ['renumbers-in-order', situation, run] as const),
]
