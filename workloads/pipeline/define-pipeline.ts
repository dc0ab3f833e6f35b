/**
 * Makes a workload of a consume-transform-produce application: its instances start, stop, pause and crash, and a last
 * instance finishes the work after everything has healed. The drain, the last phase of a trial, then reads inputs and
 * outputs back for the checkers, which compare them.
 */
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import { partitionsOf, type Subjects } from '../../checkers/known-issues/subjects.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Task } from '../../src/base/task.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { IMPORT, type TopicSpec } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import { runClient } from '../clients/client-script.ts'
import { drainTopics } from '../clients/drain.ts'
import { plainName, plainPayload } from '../clients/records.ts'
import { hasTransactions, runTransactions } from '../clients/transact.ts'
import type { DrainContext, DrainResult } from '../contract.ts'
import { inputOf } from './copy-sink.ts'
import { drawPipeline, type PipelinePlans } from './draw-pipeline.ts'
import { finishImport, runImportJob } from './import-job.ts'
import { Interruptions } from './interruptions.ts'
import { inputKey, type Instance, runInstance, type PipelineSink, untilProcessed } from './pipeline.ts'
import type { BuiltInWorkload } from '../kinds.ts'
import type { BuiltInContext, BuiltInState } from '../built-in-state.ts'

export type Semantics = 'exactly-once' | 'at-least-once' | 'at-most-once'

export interface PipelineDefinition extends PipelinePlans {
  readonly name: string
  readonly describes: string
  readonly property: string
  readonly semantics: Semantics
  /** Creates the part of an instance that writes its outputs and stores its position. */
  readonly makeSink: (instance: Instance, outputPartitions: number) => PipelineSink
  /**
   * Returns, for each committed output, the input from which it was made. `read`: these inputs for the outputs that the
   * drain has read from topics. A sink that writes to no topic ignores `read` and returns what it has stored itself.
   */
  readonly outputsAtLast: (context: DrainContext<BuiltInState>, read: readonly Json[]) => readonly Json[]
}

export function definePipeline(pipeline: PipelineDefinition): BuiltInWorkload {
  const { name, describes, property, isTransactional, semantics } = pipeline
  return {
    kind: 'built-in',
    name,
    describes,
    property,
    draw: shape => drawPipeline(pipeline, shape),
    client: context => (context.spec.kind === 'app' ? runApp(pipeline, context) : runClient(context, plainPayload)),
    drain: context => drain(pipeline, context),
    checkers: [
      'kafka-log',
      'groups',
      'members',
      ...(isTransactional ? ['transactional-ids'] : []),
      semantics,
      'expiry',
    ],
    requires: ['no-loss', 'read-stays'],
    subjectsOf: (finding, topics) => subjectsOf(pipeline, finding, topics),
  }
}

/** An output depends on the partition of its input, on its own partition, and on the position of the group. */
function subjectsOf(pipeline: PipelineDefinition, finding: Finding, topics: readonly TopicSpec[]): Subjects {
  const { group, outputs } = pipeline
  // An instance that does not finish waits for the committed offset, or for a partition that it reads or writes.
  if (finding.anomaly === 'no-progress' && finding.key === undefined)
    return { groups: [group], partitions: [pipeline.input, ...outputs].flatMap(name => partitionsOf(name, topics)) }
  const { input } = evidenceOf(finding)
  if (!Array.isArray(input)) return {}
  const key = String(input[0])
  const partition = Number(key.slice(key.lastIndexOf('-') + 1))
  const written = topics.filter(({ name }) => outputs.includes(name))
  return {
    partitions: [key, ...written.map(({ name, partitions }) => partitionName(name, partition % partitions))],
    groups: [group],
  }
}

function* runApp(pipeline: PipelineDefinition, context: BuiltInContext): Task<void> {
  if (hasTransactions(context)) return yield* runTransactions(context, plainPayload)
  const { env, spec, recorder, stop, runState, topics } = context
  const run = context.operations.find(({ f }) => f === 'run')
  if (spec.kind !== 'app' || run?.f !== 'run') return
  if (run.script === IMPORT.script) return yield* runImportJob(context, spec, run)
  const interruptions = new Interruptions(env, runState, run)
  if (run.at > 0) yield* env.sleep(run.at).wait()
  const end = run.forUs === undefined ? Number.POSITIVE_INFINITY : env.now() + run.forUs
  const name = env.incarnation === 0 ? spec.host : `${spec.host}#${env.incarnation}`
  const instance: Instance = {
    env,
    recorder,
    name,
    runState,
    sendsGroupMetadata: spec.withoutGroupMetadata !== true,
    input: pipeline.input,
    payload: plainPayload,
    workUs: run.workUs ?? 0,
    commitsEach: run.commitsEach === true,
    failsEach: run.failsEach ?? 0,
    commitsAsync: run.commitsAsync,
    usesPattern: run.usesPattern,
    alsoSubscribes: run.alsoSubscribes,
    interruptions,
    groupSessionTimeoutMs: spec.groupSessionTimeoutMs,
    producer: { clientId: name, ...spec.config, ...spec.producer },
    consumer: { clientId: name, ...spec.config, ...spec.consumer },
  }
  const outputPartitions = partitionsOfOutput(pipeline, topics)
  yield* runInstance(
    instance,
    of => pipeline.makeSink(of, outputPartitions),
    // `runInstance` expects a task, because other conditions wait for responses.
    function* () {
      return stop.isSettled || env.now() >= end
    },
  )
}

/** Runs a last instance until the whole input is processed. Returns the end offsets reached, by partition. */
function* processRest(
  pipeline: PipelineDefinition,
  context: DrainContext<BuiltInState>,
  instanceName: string,
): Task<ReadonlyMap<number, number>> {
  const ends = new Map<number, number>()
  const { env, recorder, topics, clients, bootstrapServers, runState } = context
  const app = clients.find(({ kind }) => kind === 'app')
  const input = topics.find(({ name }) => name === pipeline.input)
  if (app?.kind !== 'app' || input === undefined) return ends
  const timeouts = { ...app.config, bootstrapServers }
  // The last instance must not use the static member id, which belongs to an instance of the plan.
  const { groupInstanceId: _, ...consumer } = app.consumer
  const last: Instance = {
    env,
    recorder,
    name: instanceName,
    runState,
    sendsGroupMetadata: app.withoutGroupMetadata !== true,
    input: pipeline.input,
    payload: plainPayload,
    workUs: 0,
    commitsEach: false,
    failsEach: 0,
    producer: {
      clientId: instanceName,
      ...timeouts,
      ...app.producer,
      ...(pipeline.isTransactional ? { transactionalId: `${pipeline.group}-last` } : {}),
    },
    consumer: { clientId: instanceName, ...timeouts, ...consumer },
  }
  const partitions = Array.from({ length: input.partitions }, (__, partition) => ({ topic: input.name, partition }))
  yield* runInstance(
    last,
    of => pipeline.makeSink(of, partitionsOfOutput(pipeline, topics)),
    untilProcessed(context, pipeline.group, partitions, timeouts, ends),
  )
  return ends
}

/**
 * Processes the rest of the input and reads everything back. A write that has timed out at its producer may reach the
 * log after the last instance has ended, for example when a quota has muted its connection. Both steps are then
 * repeated, because an input that no instance could read is not lost.
 */
function* processAndRead(
  pipeline: PipelineDefinition,
  context: DrainContext<BuiltInState>,
): Task<{ readonly result: DrainResult; readonly records: readonly ConsumerRecord[] }> {
  for (let round = 1; ; round++) {
    const ends = yield* processRest(pipeline, context, round === 1 ? 'last' : `last-${round}`)
    const records: ConsumerRecord[] = []
    const result = yield* drainTopics(context, plainName, 'read_committed', record => void records.push(record))
    const isLate = ({ topic, partition, offset }: ConsumerRecord): boolean =>
      topic === pipeline.input && offset >= (ends.get(partition) ?? Number.POSITIVE_INFINITY)
    if (!records.some(isLate)) return { result, records }
  }
}

function* drain(pipeline: PipelineDefinition, context: DrainContext<BuiltInState>): Task<DrainResult> {
  const { result, records } = yield* processAndRead(pipeline, context)
  const { recorder } = context
  const inputs = new Set<string>()
  const outputs: Json[] = []
  const imported: ConsumerRecord[] = []
  for (const record of records) {
    const from = inputOf(record)
    if (record.topic === pipeline.input) inputs.add(JSON.stringify(inputKey(record)))
    else if (record.topic === IMPORT.topic) imported.push(record)
    else if (from !== undefined) outputs.push(from)
  }
  for (const key of yield* finishImport(context, imported)) inputs.add(JSON.stringify(key))
  for (const key of inputs) recorder.invoke('input', JSON.parse(key) as Json).ok(JSON.parse(key) as Json)
  recorder.invoke('read-outputs', null).ok(pipeline.outputsAtLast(context, outputs).slice())
  return result
}

function partitionsOfOutput({ outputs }: PipelinePlans, topics: readonly TopicSpec[]): number {
  return topics.find(({ name }) => name === outputs[0])?.partitions ?? 1
}
