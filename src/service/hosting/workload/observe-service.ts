/**
 * Observes one process of a user's service for traces, reports and `trial init`: what it logs, and what it exchanges
 * with brokers and databases, each with the line of the user's code that caused it.
 */
import { POSTGRES_PORT } from '../../databases/postgres/server.ts'
import { ObservedService } from '../../../kafka/wire/tap/service/observed-service.ts'
import type { ConnectionTap } from '../../../kafka/wire/tap/tap.ts'
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import { observeSqlite } from '../../databases/observed-sqlite.ts'
import { ObservedStatements } from '../../databases/observed-statements.ts'
import type { EndedStatement } from '../probe.ts'
import { noteProduced, probeSqlite } from './probed-effects.ts'
import { noteTopics } from '../traffic/requested-topics.ts'
import { type Decoded, recordText } from '../../../kafka/protocol/records/record-text.ts'
import type { Address, ByteTap, ClientTracer, CodeLine, ServiceRuntime, Surroundings } from '../runtime.ts'
import type { ServiceWatch, WatchedConnection, WatchedProcess } from '../watch.ts'
import { topicLookup } from '../../../../workloads/injection/topic-lookup.ts'
import { shortened } from '../../../base/text/shortened.ts'
import { isInspected } from '../../../base/runtime/debugging.ts'
import { accessOf } from '../../../base/sql/classify.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { type FetchControl, NO_LINE, type OfLine } from '../../../simulator/api/observations/service.ts'
import { count } from '../../../base/text/words.ts'
import type { HostContext } from '../service-state.ts'
import type { LiveReader } from '../traffic/consumer-account.ts'

/** The most characters of an error message that a trace keeps. */
const LONGEST = 1_000

/** @param folder the folder to which the shown paths are relative */
export function observeService(
  runtime: ServiceRuntime,
  { env, logEnds, runState }: Pick<HostContext, 'env' | 'logEnds' | 'runState'>,
  folder: string,
  { sourceLocations }: Pick<LiveReader, 'sourceLocations'>,
) {
  const surroundings = runState.feeds!
  const topicOf = topicLookup(logEnds).nameOf
  const shown = ({ path, line }: CodeLine): string => `${pathBelow(folder, path)}:${line}`
  const ofLine = (at: CodeLine | undefined): OfLine =>
    at === undefined ? NO_LINE : { source: shown(at), ...(at.callers && { callers: at.callers.map(shown) }) }
  const line = (call?: RegExp): OfLine => ofLine(runtime.currentLine(call))
  const subscriptionOf = (topic: string) => sourceLocations.get(`subscribe ${topic}`)
  const decoderOf = (topic: string) => surroundings.decoderOf(env, topic)
  const service = new ObservedService({ env, topicOf, line, subscriptionOf, decoderOf })
  const requested = runState.given.requestedTopics
  const { watch, probe } = runState.given
  const process: WatchedProcess = { host: env.node, output: [] }
  watch?.processes.push(process)
  const ended = (statement: EndedStatement): void => {
    if (watch !== undefined) noteStatement(watch, statement)
    probe?.queried(statement)
  }
  const { coverage } = runState
  // Coverage rewrites the code, which would confuse a debugger. The baseline always has it, because variants need it.
  const isCounted = probe === undefined && (coverage.isSurveyed || !(env.isTraced || isInspected()))
  const watched: Partial<Surroundings> = {
    ...(isCounted && { coverage }),
    ...(watch && watching(watch, process)),
    ...(env.isTraced && { ...tracing(env, folder, line), clientTracer: clientTracer(env, line, ofLine, decoderOf) }),
    callsConsumer: (call, name, at) => void (at && sourceLocations.set(`${call} ${name}`, shown(at))),
    controlsFetch: control => noteControl(control, { env, runState }, line),
  }
  let statements = 0
  return {
    watched,
    line,
    follow(broker: string, tap: ConnectionTap): ConnectionTap {
      service.follow(broker, tap)
      if (probe !== undefined) tap.subscribe(undefined, noteProduced(probe, topicOf))
      return requested === undefined ? tap : tap.subscribe(undefined, noteTopics(requested, topicOf))
    },
    followBytes({ host, port }: Address, link: number): ByteTap | undefined {
      if (!env.isTraced && watch === undefined) return undefined
      const own = {
        env,
        line: () => (env.isTraced ? line() : NO_LINE),
        number: () => ++statements,
        onEnd: watch && ended,
        link,
      }
      if (port === POSTGRES_PORT) return new ObservedStatements(env, own.line, own.number, own.onEnd, link)
      return runState.stores.get(host)?.follow(own)
    },
    followSqlite: () => (env.isTraced ? observeSqlite(env, line, () => ++statements) : probe && probeSqlite(probe)),
    wrote(text: string): void {
      if (watch !== undefined) for (const log of [watch.log, process.output]) log.push(text)
      env.observe({ kind: 'service-wrote', line: text, source: env.isTraced ? line().source : null })
    },
  }
}

function tracing(env: HostContext['env'], folder: string, line: () => OfLine): Partial<Surroundings> {
  return {
    threw: (error, at, caughtBy) =>
      void env.observe({
        kind: 'service-threw',
        error: shortened(error.split('\n', 1)[0]!, LONGEST),
        source: `${pathBelow(folder, at.path)}:${at.line}`,
        ...(caughtBy && { caughtBy }),
      }),
    disconnects: groupId => void env.observe({ kind: 'service-disconnects', groupId, ...line() }),
    usedFile(use, path, given) {
      const detail = typeof given === 'string' ? given && pathBelow(folder, given) : contentText(given)
      env.observe({ kind: 'service-used-file', use, path: pathBelow(folder, path), detail, ...line() })
    },
  }
}

function clientTracer(
  env: HostContext['env'],
  line: () => OfLine,
  ofLine: (at: CodeLine | undefined) => OfLine,
  decoderOf: (topic: string) => Decoded,
): ClientTracer {
  return {
    usesApi: (name, version) => void env.observe({ kind: 'service-names-client', name, version }),
    retriesSend: () => void env.observe({ kind: 'service-retries-send', software: 'librdkafka' }),
    queues({ topic, key, value, headers }) {
      // The program may change its buffers before the report comes.
      const queued = { topic, record: recordText(key, value, decoderOf(topic), headers), ...line() }
      return failure => void env.observe({ kind: 'service-delivery-failed', ...queued, ...failure })
    },
    stores: (store, at) => void env.observe({ kind: 'service-stores-offset', ...store, ...ofLine(at) }),
    commitsStored: groupId => void env.observe({ kind: 'service-commits-stored', groupId, ...line() }),
  }
}

function contentText(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.subarray(0, LONGEST)).toString()
  return text.includes('\0') ? count(bytes.length, 'byte') : `\`${text.trim()}${bytes.length > LONGEST ? '…' : ''}\``
}

function noteStatement(watch: ServiceWatch, statement: EndedStatement): void {
  if (statement.error !== undefined) watch.failedStatements.push({ sql: statement.sql, fields: statement.error })
  if (statement.rows === 0) watch.emptyStatements.push(statement)
  for (const table of statement.place === undefined ? accessOf(statement.sql).reads : [])
    watch.readTables.add(table.toLowerCase())
  if (statement.isClaim === true && statement.place) watch.claims.add(statement.place)
}

function noteControl(control: FetchControl, context: Pick<HostContext, 'env' | 'runState'>, line: () => OfLine): void {
  const { env, runState } = context
  if (env.isTraced) env.observe({ kind: 'service-controls-fetch', ...control, ...line() })
  if (control.call !== 'seek') return
  // A rewind is a risk of a valid trial, which has no trace.
  const { groupId, topic, partitions, offset } = control
  runState.operationLog.seeks(groupId, partitionName(topic, partitions[0]), { offset, source: line().source })
}

const watching = ({ ends, connections, variables }: ServiceWatch, process: WatchedProcess): Partial<Surroundings> => ({
  ended: reason => void ends.push((process.end = reason)),
  connects(host, port) {
    const connection: WatchedConnection = { host, port, greeting: undefined }
    connections.push(connection)
    return bytes => void (connection.greeting = Uint8Array.from(bytes))
  },
  readsVariable(name, isSet) {
    // The latest read counts, because a library may set the variable from a file later.
    variables.delete(name)
    variables.set(name, isSet)
  },
})
