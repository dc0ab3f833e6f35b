/**
 * The workload of `trial client`. Its processes do what the real ones were recorded to do, so a replay needs no
 * command. Without a real producer, a reference producer sends the same records.
 */
import { drainTopics } from '../../../../workloads/clients/drain.ts'
import { InvariantError } from '../../../base/assert.ts'
import type { Task } from '../../../base/task.ts'
import { msToUs, US_PER_SECOND } from '../../../base/time.ts'
import { encodeUtf8 } from '../../../base/text/utf8.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../../config/client.ts'
import type { Json } from '../../../history/operation.ts'
import { Producer } from '../../../kafka/client/producer/producer.ts'
import { isFiller } from '../../../kafka/protocol/records/filler.ts'
import { ObservedService } from '../../../kafka/wire/tap/service/observed-service.ts'
import { ConnectionTap } from '../../../kafka/wire/tap/tap.ts'
import { unsupportedVersionText } from '../../../kafka/wire/unsupported-version.ts'
import { commandRuntime } from '../../../service/hosting/process/command-runtime.ts'
import { brokerErrors } from '../../../service/hosting/traffic/broker-errors.ts'
import { topicLookup } from '../../../../workloads/injection/topic-lookup.ts'
import { withoutFillers } from '../../../service/hosting/traffic/without-fillers.ts'
import { observeCut } from '../../../service/hosting/workload/command-workload.ts'
import { type ExperimentEvent, RUNNER_HOST } from '../../../service/hosting/workload/experiment-state.ts'
import { Termination } from '../../../service/hosting/workload/termination.ts'
import { checkLibrary } from './check-library.ts'
import { ProcessHistory, valueOf } from './process-history.ts'
import type { RunOutcome } from './reported.ts'
import { sendUpstream, UPSTREAM_HOST } from './upstream.ts'
import { KEYS, RECORDS_PER_SECOND, TOPIC } from './verifiable-protocol.ts'
import { resolveService } from '../../../service/definition/resolve-service.ts'
import { NO_LINE } from '../../../simulator/api/observations/service.ts'
import type { LibraryWorkload } from '../../../../workloads/kinds.ts'
import { type LibraryContext, LibraryState, type LibraryTypes } from './library-state.ts'

export const GRACE_MS = 10_000

/** The runtime for real processes takes a definition. A library has no feeds and no databases. */
export const LIBRARY_DEFINITION = resolveService({ name: 'client-library', feeds: [] })

const runtime = commandRuntime(LIBRARY_DEFINITION, '.')

export const libraryWorkload: LibraryWorkload<LibraryTypes> = {
  kind: 'library',
  name: LIBRARY_DEFINITION.name,
  describes: 'a producer and consumers of a client library, as real processes',
  draw() {
    throw new InvariantError('no plan is generated for a client library')
  },
  client(context) {
    if (context.spec.host === UPSTREAM_HOST) return sendUpstream(context, GRACE_MS)
    return context.spec.kind === 'producer' ? sendSteadily(context) : runProcess(context)
  },
  drain: context => drainTopics(context, record => (isFiller(record) ? undefined : valueOf(record))),
  checkers: [],
  createState: given => new LibraryState(given, {}),
  record: (ended, { reports, logStarts }) => ({ ...ended, reports, logStarts }),
  check: ({ history, cluster, reports, logStarts }) => checkLibrary(history, cluster, reports, logStarts),
  restartsAfter: ({ runState }) => !runState.experiments.stop.isSettled,
  receive(host, event, runState) {
    if (host === RUNNER_HOST) apply(event as ExperimentEvent | { readonly outcome: RunOutcome }, runState)
    else runtime.receive(runState, host, event as Json)
  },
}

function apply(event: ExperimentEvent | { readonly outcome: RunOutcome }, runState: LibraryState): void {
  if ('outcome' in event) runState.reports.outcome = event.outcome
  else if ('cut' in event) observeCut(event, runState.processes.get(event.cut), runState)
  else if ('stop' in event) runState.experiments.finish()
}

function* runProcess(context: LibraryContext): Task<void> {
  const { env, facts, runState, recorder, logEnds, edge } = context
  const history = new ProcessHistory(env, recorder, runState.reports)
  const observed = new ObservedService({ env, topicOf: topicLookup(logEnds).nameOf, line: () => NO_LINE })
  const errors = brokerErrors(env, runState.dependencies)
  const termination = new Termination(runtime, context, { root: '.', gracePeriodMs: GRACE_MS })
  runState.processes.set(env.node, env)
  const process = runtime.start(
    {
      env,
      trial: runState,
      touched: drained => edge.touched(drained),
      hold: work => edge.hold(work),
      route: () => undefined,
      hasOldVersions: context.metadata === 'zookeeper',
      followBroker: broker =>
        observed.follow(broker, new ConnectionTap().subscribe(undefined, history, errors, withoutFillers(facts))),
      wrote(line) {
        history.wrote(line)
        // The history has the lines of the protocol, which would hide the library's own log in a report.
        if (!line.startsWith('{')) env.observe({ kind: 'service-wrote', line, source: null })
      },
      stopped: termination.stopped,
      sentUnsupported: request => void (runState.reports.unsupported ??= unsupportedVersionText(env.node, request)),
    },
    { entry: '', folder: '.', args: [], preload: [], environment: {} },
  )
  termination.expect(process)
  yield* runState.experiments.stop.wait()
  process.stop('SIGTERM')
  yield* env.sleep(msToUs(GRACE_MS)).wait()
  env.halt('shutdown')
}

function* sendSteadily({ env, spec, runState, recorder }: LibraryContext): Task<void> {
  const producer = new Producer(env, { ...DEFAULT_PRODUCER_CONFIG, clientId: spec.host, ...spec.config })
  const history = new ProcessHistory(env, recorder, runState.reports)
  const { stop } = runState.experiments
  for (let number = 0; !stop.isSettled; number++) {
    const value = `${env.incarnation}.${number}`
    const record = { topic: TOPIC, key: encodeUtf8(`${number % KEYS}`), value: encodeUtf8(value) }
    history.follow(value, () => producer.send(record))
    yield* env.sleep(Math.round(US_PER_SECOND / RECORDS_PER_SECOND)).wait()
  }
  yield* producer.close(GRACE_MS)
}
