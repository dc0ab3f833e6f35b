/** Builds the story of an HTTP request that the trial sent to a service: its writes, its response, and any failures. */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import type { ObservationOf } from '../../src/sim-api/observation.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import { endInDeploy } from './deploy-steps.ts'
import { isAboutId, isHandedOn } from './finding-fields.ts'
import { loggedErrors } from './service-failures.ts'
import { queriesFor } from './service-queries.ts'
import { type ServiceWrite, writesFor } from './service-writes.ts'
import { stepAt, untimed } from './story.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'
import type { RankedStep, UserRun, UserStory } from './user-steps.ts'

type Request = Fact<'service-requested'>

const MAX_WRITES = 3
const NO_RECORD = { partition: '', offset: -1 }
/** An error that is logged within this time after the response probably belongs to the request. */
const SOON_US = 1_000_000

/**
 * Follows the request with the id `wanted`, or by default the one that the finding names. Returns undefined if no
 * process received it.
 */
export function requestStory(run: UserRun, wanted?: number): UserStory | undefined {
  const { finding, timeline, trace, nameOf } = run
  const requests = factsOf('service-requested', 'call', timeline, trace)
  const request = requests.find(({ data }) => (wanted === undefined ? isAboutId(finding, data.id) : data.id === wanted))
  if (request === undefined || (wanted === undefined && isHandedOn(finding))) return undefined
  const id = String(request.data.id)
  const response = factsOf('service-responded', 'call', timeline, trace).find(({ data }) => data.id === request.data.id)
  const writes = [...writesFor(id, NO_RECORD, timeline, trace), ...queriesFor(id, timeline, trace).writes].sort(
    (a, b) => a.index - b.index,
  )
  const told = writes.length <= MAX_WRITES ? writes : [...writes.slice(0, MAX_WRITES - 1), writes.at(-1)!]
  const step = (text: string, { index, event }: Pick<Request, 'index' | 'event'>): RankedStep => ({
    step: stepAt({ code: 'request' }, `${nameOf(event.host)} ${text}.`, index, event),
    worth: 10,
  })
  const isLost = wanted === undefined && finding.anomaly !== 'handled-twice'
  const isEarly = (index: number): boolean => isLost && !writes.some(one => one.isDone && one.index < index)
  const steps = [
    step(request.event.text, request),
    ...told.map(write => step(write.text(`request ${id}`, isRepeated(write, writes) ? ' again' : ''), write)),
    ...(response === undefined
      ? []
      : [
          step(
            `${response.event.text}${isEarly(response.index) ? ', before anything is stored for it' : ''}`,
            response,
          ),
        ]),
    ...(isLost ? lossSteps(request, response, run) : []),
  ]
  const hosts = new Set(steps.flatMap(({ step: { event } }) => (event === null ? [] : timeline.events[event]!.host)))
  return { steps, partition: null, hosts, since: request.event.time, isOfReading: false }
}

const isRepeated = (write: ServiceWrite, all: readonly ServiceWrite[]): boolean =>
  all.some(({ index, work }) => index < write.index && work === write.work)

/** Returns steps for the error that the process logged for the request, and for how the process ended or continued. */
function lossSteps(request: Request, response: Fact<'service-responded'> | undefined, run: UserRun): RankedStep[] {
  const { finding, timeline, trace, nameOf } = run
  const { id } = request.data
  const name = nameOf(request.event.host)
  const isLater = (fact: Fact<'service-wrote'> | Fact<'process-stopped'>): boolean =>
    fact.index > request.index && processOf(fact) === processOf(request)
  const { missed } = serviceEvidence(finding)
  const lack = Array.isArray(missed) ? `request ${id} never reaches ${missed.join(' or ')}` : `request ${id} is lost`
  const errors = loggedErrors(run).filter(one => !one.isOfClient && isLater(one))
  const error =
    errors.find(({ data }) => hasName(data.line, String(id))) ??
    errors.find(({ event }) => event.time < (response ?? request).event.time + SOON_US) ??
    errors[0]
  const logged =
    error && stepAt({ code: 'logged' }, `${name} ${error.event.text.replace(/\.$/, '')}.`, error.index, error.event)
  const end = factsOf('process-stopped', 'stopped', timeline, trace).find(isLater)
  const how = end && (endInDeploy(end.event, trace) ?? howEnded(end.data))
  // Only the built-in check is known to report a loss. A user's own check may mean something else.
  const isOfDefaultCheck = finding.isBuiltIn === true && finding.anomaly === 'never-handled'
  const when = response === undefined ? 'before its response' : `after the ${response.data.status}`
  const last =
    end === undefined || how === undefined
      ? isOfDefaultCheck && untimed({ code: 'not-written' }, `${name} goes on, and ${lack}.`)
      : stepAt(
          { code: 'process-ended' },
          `${name} ${how} ${when}${isOfDefaultCheck ? `: ${lack}` : ''}.`,
          end.index,
          end.event,
        )
  return [...(logged ? [{ step: logged, worth: 8 }] : []), ...(last ? [{ step: last, worth: 10 }] : [])]
}

/** Returns undefined for the ordinary shutdown at the end of the trial. */
function howEnded({ how, reason }: ObservationOf<'process-stopped'>): string | undefined {
  if (reason === 'shutdown') return undefined
  return { crash: 'is killed', 'machine-crash': 'loses power', shutdown: 'shuts down', halt: `ends (${reason})` }[how]
}
