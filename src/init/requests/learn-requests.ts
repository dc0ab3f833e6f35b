/**
 * Learns the HTTP requests that a trial sends to a simulated service, as the last stage of `trial init`. It keeps the
 * routes whose requests have a result, and names the others that may write. If input records already work, requests are
 * only added if those records go on working. Otherwise some request must lead to a Kafka record.
 */
import { without } from '../../base/without.ts'
import { idsIn } from '../../service/side-effects.ts'
import type { Draft, Learner, Observed, Run } from '../draft.ts'
import type { LearnedService } from '../learn-service.ts'
import { workingTopics } from '../progress.ts'
import { hintsOf } from '../records/hints.ts'
import { regularPlaces } from '../records/outcome.ts'
import { type Learned, MAX_PROBE_MS } from '../records/probe.ts'
import { repetitionsIn } from '../repetitions.ts'
import { codeOf } from '../project/survey.ts'
import { NO_TOPIC } from '../try-draft.ts'
import { withRelay } from './relay.ts'
import { type FoundRoute, withRoutes } from './request-code.ts'
import { nameOf, needsLogin, outcomeText, PARAMETER, type ProbedRoute, RequestProbe } from './request-probe.ts'
import { hasRoute, type Route, routesIn } from './routers.ts'
import { leftOut, topicsLeftOut } from '../left-out.ts'
import { isAccepted } from '../../service/hosting/requests/http-messages.ts'

const MAX_PROBES = 5
/** A route may refuse this many requests in a row. The search gives up sooner if input records already work. */
const MAX_REFUSED = 100
const MAX_REFUSED_BESIDE_RECORDS = 12
const MAX_REPORTED = 4
/** These headers get the id. A service may refuse a request without them, or drop a request with a repeated value. */
const ID_HEADER = /^(?:x-)?idempotency-key$/
const REACHES_KAFKA = /^topic |outbox/i

export interface RequestLearning {
  /** The learners that fix what stops a handler, such as a missing table. */
  readonly learners: readonly Learner[]
  readonly run: Run
  readonly tries: ((because: string) => void) | undefined
  /** The routes for which the user has given samples. With any of them, the other routes are only named. */
  readonly given: readonly Route[]
}

/** @returns `known` with requests, or with the reason why it has none */
export async function learnRequests(known: LearnedService, learning: RequestLearning): Promise<LearnedService> {
  const { service, observed, hasSideEffects } = known
  const code = codeOf(service)
  const ports = observed && observed.runState.loadBalancer.ports.get(service.name)
  if (ports === undefined) return known
  // The server of a consumer may only be for health checks. Its router knows routes that the source does not spell out.
  const candidates = service.isConsumer && !hasRoute(code) ? [] : routesIn(code)
  const idHeaders = [...new Set(code.words.map(word => word.toLowerCase()))].filter(word => ID_HEADER.test(word))
  const { draft, routes, found, writing } = await search(known, learning, { candidates, idHeaders })
  if (candidates.length + routes.length === 0) return known
  const others = (kept: readonly FoundRoute[]): readonly string[] =>
    writing
      .filter(route => !kept.some(one => one.route === route))
      .flatMap(route =>
        leftOut(
          [nameOf(route)],
          `${whyLeftOut(route, found)} Give a sample with --request '${nameOf(route).replace(PARAMETER, '{id}')}=FILE'`,
        ),
      )
  const withoutRequests = { ...known, assumes: [...known.assumes, ...others([])] }
  if (learning.given.length > 0) return withoutRequests
  const hasPorts = ports.size > 1
  const tried = await confirm(known, draft, found, learning, (base, kept) =>
    withRoutes(base, kept, idHeaders, hasPorts),
  )
  if (tried === undefined)
    return hasSideEffects ? withoutRequests : { ...known, lacks: [...whyNone(routes, found), ...known.lacks] }
  const unfed = hasSideEffects ? [] : known.draft.feeds.map(({ topic }) => topic)
  return {
    ...known,
    draft: tried.draft,
    plain: known.plain && { ...tried.draft, feeds: known.plain.feeds },
    observed: tried.observed,
    obstacle: undefined,
    hasSideEffects: true,
    lacksTables: hasSideEffects && known.lacksTables,
    assumes: [
      `requests  ${tried.kept.map(({ route }) => `${nameOf(route)} at port ${route.port}`).join(', ')}`,
      ...known.assumes,
      ...others(tried.kept),
      ...topicsLeftOut(
        unfed,
        tried.observed,
        'gets no records, since none with a side effect was found. Give a sample with --record TOPIC=FILE',
      ),
    ],
    lacks: hasSideEffects ? known.lacks : [],
  }
}

/** Moves the feeds to `writes`, so that their topics exist but get no records. */
const withoutFeeds = (draft: Draft): Draft => ({
  ...draft,
  feeds: [],
  writes: [...new Set([...draft.writes, ...draft.feeds.map(({ topic }) => topic)])],
})

/** The probe sends its own requests. */
const withoutInput = (draft: Draft): Draft => ({ ...withoutFeeds(draft), fields: without(draft.fields, ['requests']) })

/** Adds the output topics. Topics that were only looked up count too, as a client cannot write to a missing topic. */
function withTopics(draft: Draft, { topics }: Observed): Draft {
  const asked = [...topics.lookedUp].filter(topic => !topics.reads.has(topic))
  const added = [...topics.writes, ...asked].filter(
    topic => /^[a-z\d][\w.-]*$/i.test(topic) && topic !== NO_TOPIC && idsIn(topic).size === 0,
  )
  return { ...draft, writes: [...new Set([...draft.writes, ...added])] }
}

async function search(
  { service, draft: first, hasSideEffects }: LearnedService,
  { learners, run, tries, given: sampled }: RequestLearning,
  options: { readonly candidates: readonly Route[]; readonly idHeaders: readonly string[] },
) {
  const hints = hintsOf(service.sources.project, service.files)
  const maxRefused = hasSideEffects ? MAX_REFUSED_BESIDE_RECORDS : MAX_REFUSED
  let draft = hasSideEffects ? first : withoutFeeds(first)
  for (let round = 1; ; round++) {
    tries?.('looking for routes that write')
    const probe = new RequestProbe({
      ...options,
      program: service.name,
      hints,
      maxRefused,
      given: sampled,
    })
    const given = { probe }
    let learned!: ReturnType<RequestProbe['close']>
    const seen = await run(withoutInput(draft), { given, settleMs: MAX_PROBE_MS, restarts: true }).finally(
      () => void (learned = probe.close()),
    )
    const routes = probe.routes ?? []
    const found = routes.flatMap((route): readonly FoundRoute[] => {
      const best = learned.get(nameOf(route))
      return best?.hasEffect === true ? [{ route, ...best }] : []
    })
    let next = withTopics(draft, seen)
    const writing = routes.filter(route => mayWrite(route, learned.get(nameOf(route))))
    const hasNewTopics = next.writes.length > draft.writes.length
    // A route may have failed only because its topic did not exist.
    const isDone = (hasSideEffects || found.some(reachesKafka)) && !(hasNewTopics && found.length < writing.length)
    if (isDone || round === MAX_PROBES || routes.every(needsLogin)) return { draft: next, routes, found, writing }
    if (!hasNewTopics) {
      let proposal
      for (const learner of learners) proposal ??= await learner.propose(draft, seen, run)
      if (proposal === undefined) return { draft, routes, found, writing }
      next = proposal.draft
    }
    draft = next
  }
}

/** Only a route that has accepted a request, and has written nothing for it, is known to be a query. */
function mayWrite({ path, outcome }: ProbedRoute, learned: Learned | undefined): boolean {
  if (typeof outcome === 'string') return true
  // `POST /` is tried on every server without a known router.
  if (path === '/' && outcome.status === 404) return false
  const { writes = 1, sideEffects = [] } = learned?.outcome ?? {}
  return !isAccepted(outcome.status) || writes + sideEffects.length > 0
}

const whyLeftOut = (route: ProbedRoute, found: readonly FoundRoute[]): string =>
  found.some(one => one.route === route) || (typeof route.outcome !== 'string' && isAccepted(route.outcome.status))
    ? 'gets no requests.'
    : `gets no requests, since the last try got ${outcomeText(route.outcome)}.`

const reachesKafka = ({ route, outcome }: FoundRoute): boolean =>
  regularPlaces(nameOf(route), outcome).some(place => REACHES_KAFKA.test(place))

/** Tries the requests as a trial would send them, and drops the routes that then fail. */
async function confirm(
  known: LearnedService,
  first: Draft,
  found: readonly FoundRoute[],
  { run, tries }: RequestLearning,
  written: (draft: Draft, routes: readonly FoundRoute[]) => Draft,
) {
  let draft = first
  let kept = found
  for (let round = 0; round < MAX_PROBES && kept.length > 0; round++) {
    tries?.(`with requests to ${kept.map(({ route }) => nameOf(route)).join(', ')}`)
    const observed = await run(written(draft, kept))
    const next = withTopics(draft, observed)
    const working = workingTopics(observed)
    const sent = [...observed.runState.sentRequests.values()]
    const inKafka = new Set(
      observed.sideEffects.flatMap(({ sink, text }) => (sink.startsWith('topic ') ? [...idsIn(text)] : [])),
    )
    // Routes take turns, in the order of the definition.
    const names = [...new Set(sent.map(({ route }) => route))]
    const isPublished = (_: FoundRoute, at: number): boolean =>
      sent.every(({ id, route }) => route !== names[at] || inKafka.has(id))
    // An outbox table with another name only shows once its relay runs.
    const publishes = kept.some((one, at) => working.includes(names[at]!) && isPublished(one, at))
    const good = kept.filter(
      (one, at) =>
        working.includes(names[at]!) &&
        (isPublished(one, at) || (!reachesKafka(one) && (publishes || known.hasSideEffects))),
    )
    const relayed = publishes ? undefined : withRelay(draft, known.service)
    if (next.writes.length > draft.writes.length) draft = next
    else if (relayed !== undefined) draft = relayed
    else if (good.length < kept.length) kept = good
    else {
      const before = known.hasSideEffects ? workingTopics(known.observed!) : []
      const { times } = repetitionsIn(observed)
      const isWorse = !before.every(topic => working.includes(topic)) || (observed.isStuck && !known.observed!.isStuck)
      if (known.hasSideEffects && isWorse) return undefined
      const counted = kept.map((one, at) => ({ ...one, times: times.get(names[at]!) }))
      return { draft: written(draft, counted), observed, kept }
    }
  }
  return undefined
}

function whyNone(routes: readonly ProbedRoute[], found: readonly FoundRoute[]): readonly string[] {
  const path = routes.find(route => !route.path.includes(':'))?.path ?? '/YOUR_PATH'
  const headers = routes.some(needsLogin) ? " headers: { authorization: 'YOUR_TOKEN' }," : ''
  const fate = (route: ProbedRoute): string =>
    found.some(one => one.route === route) ? 'its id is in no record' : `the last try got ${outcomeText(route.outcome)}`
  return [
    `It listens for HTTP, but no ${routes.length === 0 ? 'route' : 'request'} was found that writes its id to Kafka.`,
    ...routes.slice(0, MAX_REPORTED).map(route => `  ${nameOf(route)}: ${fate(route)}`),
    '  If there is such a request, write:',
    `  requests: [{ path: '${path}',${headers} body: id => ({ id }) }],`,
  ]
}
