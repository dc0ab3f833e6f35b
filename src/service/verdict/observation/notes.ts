/**
 * Reports weaknesses of a service that need no fault to appear: a record that waits long, or a consumer that crashes.
 * It also reports an HTTP call without a timeout, which only a fault can show. Each is a mere note by default. If the
 * user has set `limits`, exceeding them is a finding, which fails the trial.
 */
import type { Note } from '../../../../checkers/contract.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { type Micros, msToUs, US_PER_MS } from '../../../base/time.ts'
import { count, duration } from '../../../base/text/words.ts'
import type { History } from '../../../history/operation.ts'
import type { ServiceLimits } from '../../definition/feeds/options.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { Crash, ServiceRecord } from '../../record/service-record.ts'
import { writesOfRecords } from '../../record/writes.ts'

/** This is longer than a rebalance, or than the retries of a client. */
const LONG_WAIT_US = msToUs(20_000)
/** This is longer than any delayed response, and than usual timeouts. `fetch` gives up after 300 s. */
const NO_TIMEOUT_US = msToUs(150_000)

interface Wait {
  readonly id: number
  /** `topic-partition` */
  readonly partition: string
  readonly offset: number
  readonly fromUs: Micros
  readonly us: Micros
}

/** A service may have failed because of a denial, or have passed without the code that uses the result. */
export const denialNotes = ({ activity }: ServiceRecord): Note[] =>
  [...activity.denied].map(what => ({
    kind: 'denied',
    sink: what,
    amount: 1,
    text: `MySQL denied a statement with ${what} (error 1227). If production allows it, the service may act differently there.`,
  }))

export const baselineNotes = (run: ServiceRecord): readonly Note[] =>
  withoutFaults(run, Infinity).notes.map(note => ({ ...note, isOfBaseline: true }))

/**
 * Returns the notes and findings of a run. Waits for records and crashes count only before the first fault.
 * @param faultAt when the first fault was injected
 * @param ofBaseline the notes of the run without faults, which are kept if this run has none of their kind
 */
export function withoutFaults(
  run: ServiceRecord,
  faultAt: Micros,
  { waitMs, crashes: maxCrashes }: ServiceLimits = {},
  ofBaseline: readonly Note[] = [],
) {
  const { latency, jitter } = run.facts.conditions
  // Added latency is a fault that lasts for the whole run. Jitter lengthens a wait, but excuses no crash.
  const untilUs = latency === undefined ? faultAt : 0
  const wait = longestWait(run, jitter === undefined ? untilUs : 0)
  const crashes = crashesIn(run, untilUs)
  const own: Note[] = []
  const findings: (ServiceFinding<'consumer-crashed'> | ServiceFinding<'waited-too-long'>)[] = []
  const [first] = crashes
  if (first !== undefined) {
    const often = crashes.length === 1 ? '' : ` ${count(crashes.length, 'time')}, first`
    const text = `a ${first.what} of ${first.program} crashed${often} with ${first.reason}`
    if (maxCrashes === undefined) own.push({ kind: 'crash', amount: crashes.length, text })
    else if (crashes.length > maxCrashes)
      findings.push({
        anomaly: 'consumer-crashed',
        title: `Without any fault, ${text}`,
        because: `\`limits.crashes\` allows ${maxCrashes} in a trial.`,
        evidence: { crashes: crashes.map(crash => ({ ...crash })) },
      })
  }
  if (wait !== undefined) {
    const { id, partition, offset, fromUs, us } = wait
    const text = `record ${id} (${partition} at offset ${offset}) waited ${duration(us)} for its side effects`
    const ms = Math.ceil(us / US_PER_MS)
    const dash = partition.lastIndexOf('-')
    const record = { topic: partition.slice(0, dash), partition: Number(partition.slice(dash + 1)), offset }
    if (waitMs === undefined && us >= LONG_WAIT_US) own.push({ kind: 'wait', amount: ms, text })
    else if (waitMs !== undefined && ms > waitMs)
      findings.push({
        anomaly: 'waited-too-long',
        title: `Without any fault, ${text}.`,
        because:
          `It was the next in its partition, and \`limits.waitMs\` allows ${duration(msToUs(waitMs))}.` +
          (first === undefined ? '' : ` A ${first.what} of ${first.program} crashed with ${first.reason}`),
        evidence: { id, ...record, fromUs, waitedMs: ms },
        records: [record],
      })
  }
  const call = run.calls.longestWait
  if (call !== undefined && call.us >= NO_TIMEOUT_US) {
    const text = `record ${call.id} waited ${duration(call.us)} for the call ${call.subject}, which got no response`
    const ms = Math.ceil(call.us / US_PER_MS)
    if (waitMs === undefined) own.push({ kind: 'call', amount: ms, text })
    else if (ms > waitMs)
      findings.push({
        anomaly: 'waited-too-long',
        title: `For lack of a timeout, ${text}.`,
        because: `The service did not give up in time, and \`limits.waitMs\` allows ${duration(msToUs(waitMs))}.`,
        evidence: { id: call.id, call: call.subject, waitedMs: ms },
      })
  }
  const others = ofBaseline.filter(
    ({ kind }) =>
      !own.some(note => note.kind === kind) &&
      !(kind === 'wait' && waitMs !== undefined) &&
      !(kind === 'crash' && maxCrashes !== undefined),
  )
  return { notes: [...own, ...others], findings }
}

/** Counts crashes only from the first fetch to the shutdown, since programs that await each other may exit at first. */
function crashesIn({ traffic, activity }: ServiceRecord, untilUs: Micros): readonly Crash[] {
  const from = traffic?.firstFetchAt ?? Infinity
  const { crashes, concludedAt = Infinity } = activity
  return crashes.filter(({ time }) => time >= from && time < Math.min(untilUs, concludedAt))
}

/**
 * Finds the record that waited longest. A record waits from when it is the next in its partition, so the length of a
 * backlog does not count. It is done when it has reached the last of its sinks.
 */
function longestWait({ history, traffic, rowWrites, input }: ServiceRecord, untilUs: Micros): Wait | undefined {
  if (traffic?.firstFetchAt === undefined) return undefined
  const tables = new Map<string, readonly [number, Micros]>()
  for (const { table, ids, time } of writesOfRecords(rowWrites))
    for (const id of ids) if (!tables.has(`${table} ${id}`)) tables.set(`${table} ${id}`, [id, time])
  const doneAt = new Map<number, Micros>()
  // A record that has a side effect before the first fault may have the later ones because of that fault.
  for (const [id, time] of [...traffic.arrivals, ...tables.values()].sort((a, b) => a[1] - b[1]))
    if (time < untilUs || !doneAt.has(id)) doneAt.set(id, Math.min(time, untilUs))
  const freeAt = new Map<string, Micros>()
  let longest: Wait | undefined
  for (const { id, partition, offset, time } of acknowledged(history)) {
    const done = doneAt.get(id)
    if (done === undefined || input.broken.has(id)) continue
    const free = freeAt.get(partition) ?? traffic.firstFetchAt
    freeAt.set(partition, Math.max(free, done))
    const fromUs = Math.max(time, free)
    if (done - fromUs > (longest?.us ?? 0)) longest = { id, partition, offset, fromUs, us: done - fromUs }
  }
  return longest
}

/** Lists the input records that Kafka acknowledged, sorted by offset. */
function acknowledged(history: History) {
  return history
    .flatMap(({ type, f, value, time }) =>
      type === 'ok' && f === 'send'
        ? (value as readonly (readonly [string, string, readonly [number, number]])[]).map(
            ([, partition, [offset, id]]) => ({ id: FIRST_ID + id, partition, offset, time }),
          )
        : [],
    )
    .sort((a, b) => a.offset - b.offset)
}
