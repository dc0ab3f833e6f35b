/**
 * Finds which of several programs has failed. The sink that lacks a record often belongs to a program that never got
 * it, so the record is followed backwards, along the way that other records took, to the last program that had it.
 */
import type { Finding } from '../../checkers/contract.ts'
import { serviceEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import type { StateEvidence } from '../../checkers/sinks.ts'
import { GeneratedIds } from '../../src/base/names/generated-ids.ts'
import { isSameSink, sinkName } from '../../src/base/names/sink-name.ts'
import { count } from '../../src/base/text/words.ts'
import { type Attempt, attemptsIn, hasSucceeded } from '../story/service/attempts.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import { type StoredCopy, copiesOf } from '../story/cluster/stored-copies.ts'
import { observedEvents } from '../story/observed-events.ts'

export interface ProgramAtFault {
  readonly name: string
  /** A sentence that gives the evidence. It begins with the program's name. */
  readonly text: string
  /** The finding, restated for this program's own input and sink. The story and the causes are built from it. */
  readonly ownFinding?: Finding
  /** Whether the program's input record has a UUID instead of an id. The detectors of causes cannot follow a UUID. */
  readonly lacksId?: boolean
}

type Hosts = Readonly<Record<string, { readonly program?: string }>>

interface ProgramAttempt extends Attempt {
  readonly program: string
}

const NO_RECORD = { partition: '', offset: -1 }
const topicOf = (partition: string): string => sinkName('topic', partition.slice(0, partition.lastIndexOf('-')))
const calleeOf = (call: string): string | undefined => call.split(/[/:]/)[3]

function only<T>(all: readonly T[]): T | undefined {
  return new Set(all).size === 1 ? all[0] : undefined
}

/** @returns undefined if there is only one program, or if the run does not show which one is at fault */
export function programAtFault(run: ServiceRun, hosts: Hosts = {}): ProgramAtFault | undefined {
  const { finding } = run
  const programs = new Set(Object.values(hosts).flatMap(({ program }) => program ?? []))
  const isOfCode = finding.isBuiltIn === true && finding.known === undefined && finding.guarantee === null
  if (programs.size < 2 || !isOfCode || finding.status !== 'bad') return undefined
  const system = new SystemRun(run, hosts)
  const { id, place: sink, missed, failedPrograms = [], unread = [] } = serviceEvidence(finding)
  const state = stateEvidenceOf(finding)
  if (state !== undefined) return ofWrongState(state, system)
  if (finding.anomaly === 'no-progress') {
    const failed = only(failedPrograms)
    if (failed !== undefined) return { name: failed, text: `${failed} does not stay up.` }
    const topic = only(unread.map(({ partition }) => topicOf(partition)))
    const name = topic && only(system.readersOf(topic))
    return name === undefined ? undefined : { name, text: `${name} does not read on in ${topic}.` }
  }
  if (id === undefined) return undefined
  if (sink === undefined) return finding.anomaly === 'never-handled' ? system.lossOf(String(id), missed) : undefined
  const name = system.writerOf(sink, String(id))
  return name === undefined ? undefined : { name, text: `${name} has written ${id} to ${sink} too often.` }
}

/** The program that writes a wrong value may have got wrong input, so writing it is no evidence by itself. */
function ofWrongState(state: StateEvidence, system: SystemRun): ProgramAtFault | undefined {
  const { place: sink, writers, difference, shortTopics = [] } = state
  const writer = system.writerOf(sink)
  // A value is also wrong if a record never came that would have changed it.
  const lost = writers.flatMap(({ id }) => system.lossOf(String(id), [sink]) ?? [])
  const upstream = lost.find(({ name }) => name !== writer)
  if (upstream !== undefined) return { name: upstream.name, text: upstream.text }
  if (writer === undefined) return undefined
  const leading = shortTopics.filter(topic => system.inputsOf(writer).has(topic.place))
  // Blame the topic furthest upstream, because a program that receives too few records also sends too few.
  const first = only(
    leading.filter(topic => {
      const sender = system.writerOf(topic.place)
      return !leading.some(other => other !== topic && sender !== undefined && system.inputsOf(sender).has(other.place))
    }),
  )
  const name = first && system.writerOf(first.place)
  if (first !== undefined && name !== undefined) {
    const { actual, expected } = first
    return {
      name,
      text: `${name} has written ${count(actual, 'record')} to ${first.place}, and ${expected} without faults.`,
    }
  }
  if (difference === 'missing' || leading.length > 0) return undefined
  if (lost[0] !== undefined) return { name: writer, text: lost[0].text }
  if (system.dependsOnOthers(writer)) return undefined
  return { name: writer, text: `${writer} alone writes ${sink}, and gets no input from another program.` }
}

class SystemRun {
  private readonly run: ServiceRun
  private readonly hosts: Hosts
  private readonly generated = new GeneratedIds<string>()
  /**
   * The sends, statements and calls of all programs. Generated UUIDs are resolved to the ids of their input records.
   */
  private readonly attempts: readonly ProgramAttempt[]
  private readonly reads: readonly { readonly program: string; readonly topic: string }[]

  constructor(run: ServiceRun, hosts: Hosts) {
    const { timeline, trace } = run
    this.run = run
    this.hosts = hosts
    this.attempts = attemptsIn(timeline, trace).flatMap(attempt => {
      const program = hosts[attempt.event.host]?.program
      const ids = attempt.contents.flatMap(text =>
        this.generated.follow(
          text,
          attempt.ids.filter(id => text.includes(id)),
        ),
      )
      if (attempt.isWrite && ids.length > 0) this.generated.follow(attempt.query?.end?.data.result ?? '', ids)
      return program === undefined ? [] : { ...attempt, program, ids }
    })
    this.reads = observedEvents('client-polled', 'polled', timeline, trace).flatMap(({ event, data }) => {
      const program = hosts[event.host]?.program
      return program === undefined ? [] : data.partitions.map(one => ({ program, topic: sinkName('topic', one.topic) }))
    })
  }

  readersOf(topic: string): readonly string[] {
    return this.reads.flatMap(read => (read.topic === topic ? read.program : []))
  }

  /** The topics whose records reach the program, also through other programs. */
  inputsOf(program: string): ReadonlySet<string> {
    const programs = new Set([program])
    const topics = new Set<string>()
    for (const reader of programs) {
      for (const read of this.reads) if (read.program === reader) topics.add(read.topic)
      for (const send of this.attempts) if (send.kind === 'send' && topics.has(send.sink)) programs.add(send.program)
    }
    return topics
  }

  /** Whether another program sends it records, calls it or responds to it, or writes what it reads. */
  dependsOnOthers(program: string): boolean {
    const topics = this.inputsOf(program)
    const used = new Set(
      this.attempts.flatMap(one => (one.program === program && one.kind === 'statement' ? one.sink : [])),
    )
    return this.attempts.some(one => {
      if (one.kind === 'call') {
        const callee = calleeOf(one.sink)
        return (
          callee === program ||
          (one.program === program && Object.values(this.hosts).some(host => host.program === callee))
        )
      }
      return one.program !== program && one.isWrite && (topics.has(one.sink) || used.has(one.sink))
    })
  }

  /** Returns the program that writes to this sink, or undefined if there is not exactly one. */
  writerOf(sink: string, id?: string): string | undefined {
    const writes = this.attempts.filter(one => one.isWrite && isSameSink(sink, one.sink))
    return only(writes.filter(({ ids }) => id === undefined || ids.includes(id)).map(({ program }) => program))
  }

  /** @param missed the sinks that lack the record, or undefined if it has reached no sink at all */
  lossOf(id: string, missed: readonly string[] | undefined): ProgramAtFault | undefined {
    const own = this.attempts.filter(({ ids }) => ids.includes(id))
    const isLacking = (write: ProgramAttempt): boolean =>
      missed === undefined
        ? write.kind !== 'send' || this.readersOf(write.sink).length === 0
        : missed.some(sink => isSameSink(sink, write.sink))
    const isDone = ({ program, template }: ProgramAttempt): boolean =>
      own.some(one => one.program === program && one.template === template && hasSucceeded(one))
    const usual = this.attempts.filter(one => one.isWrite && hasSucceeded(one) && one.ids.length > 0 && isLacking(one))
    let lacking = usual.find(one => !isDone(one))
    for (let input = lacking && this.inputOf(lacking); input !== undefined; input = this.inputOf(lacking)) {
      const record = this.recordIn(input.sink, id)
      const { program } = lacking!
      const isCalled = input.kind === 'call' && (isDone(input) || own.some(one => one.program === program))
      if (record !== undefined || isCalled) return this.handedOver(id, lacking!, input, record)
      lacking = input
    }
    return lacking && this.atStart(id, lacking, own)
  }

  /** Finds the send or HTTP call that delivered the record to the program that made this write. */
  private inputOf(write: ProgramAttempt): ProgramAttempt | undefined {
    const leadsThere = ({ kind, sink }: ProgramAttempt): boolean =>
      kind === 'send'
        ? this.readersOf(sink).includes(write.program)
        : kind === 'call' && calleeOf(sink) === write.program
    // Only the first write to each sink counts, because later ones are duplicates.
    const before = this.attempts.filter(one => one.index < write.index && one.ids.includes(write.ids[0]!))
    return before.findLast(one => leadsThere(one) && before.find(({ sink }) => sink === one.sink) === one)
  }

  private recordIn(topic: string, id: string): (StoredCopy & { readonly name: string }) | undefined {
    return [id, ...this.generated.uuidsOf(id)]
      .flatMap(name => copiesOf(name, NO_RECORD, this.run.timeline).map(copy => ({ ...copy, name })))
      .find(({ partition, outcome }) => outcome === 'stored' && topicOf(partition) === topic)
  }

  private handedOver(
    id: string,
    lacking: ProgramAttempt,
    input: ProgramAttempt,
    record: ReturnType<SystemRun['recordIn']>,
  ): ProgramAtFault {
    const { finding } = this.run
    const { program: name, sink } = lacking
    const text = `${name} does not bring ${id} to ${sink}, although ${input.program} handed it on by ${input.sink}.`
    if (record === undefined) return { name, text }
    const { partition, offset } = record
    const evidence = { id: record.name === id ? Number(id) : record.name, missed: [sink], isHandedOn: true }
    const ownFinding = { ...finding, key: partition, offset, evidence, records: [{ key: partition, offset }] }
    return { name, text, ownFinding, lacksId: record.name !== id }
  }

  /**
   * Blames the first program of the chain, but only if it is known to have received the record. Calls between real
   * processes are not traced, so the chain may be incomplete.
   */
  private atStart(
    id: string,
    { program: name, sink }: ProgramAttempt,
    own: readonly ProgramAttempt[],
  ): ProgramAtFault | undefined {
    const { finding, timeline, trace } = this.run
    const { topic } = serviceEvidence(finding)
    const request = observedEvents('service-requested', 'call', timeline, trace).find(
      ({ data }) => String(data.id) === id,
    )
    const hasGot =
      own.some(({ program }) => program === name) ||
      (request !== undefined && this.hosts[request.event.host]?.program === name) ||
      (topic !== undefined && this.readersOf(sinkName('topic', topic)).includes(name))
    if (!hasGot) return undefined
    const ownFinding = { ...finding, evidence: { ...serviceEvidence(finding), missed: [sink] } }
    return { name, text: `${name} gets ${id} first, and does not bring it to ${sink}.`, ownFinding }
  }
}
