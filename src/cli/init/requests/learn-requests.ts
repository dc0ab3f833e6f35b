/**
 * Learns the HTTP requests that a trial sends to a simulated service, as the last stage of `trial init`. It keeps only
 * routes whose requests lead to a Kafka record. If input records already work, requests are only added if those records
 * go on working.
 */
import { SERVICE_PROBE } from '../../../service/probe.ts'
import { LOAD_BALANCER } from '../../../service/requests/load-balancer.ts'
import { SENT_REQUESTS } from '../../../service/requests/sent-requests.ts'
import { idsIn } from '../../../service/side-effects.ts'
import type { Draft, Learner, Observed, Run } from '../draft.ts'
import type { LearnedService } from '../learn-service.ts'
import { workingTopics } from '../progress.ts'
import { hintsOf } from '../records/hints.ts'
import { regularPlaces } from '../records/outcome.ts'
import { MAX_PROBE_MS } from '../records/probe.ts'
import { repetitionsIn } from '../repetitions.ts'
import { codeOf } from '../survey.ts'
import { NO_TOPIC } from '../try-draft.ts'
import { withRelay } from './relay.ts'
import { type FoundRoute, withRoutes } from './request-code.ts'
import { nameOf, needsLogin, outcomeText, type ProbedRoute, RequestProbe } from './request-probe.ts'
import { hasPlainRoute, hasRoute, type Route, routesIn } from './routers.ts'

const MAX_PROBES = 5
/** A route may refuse this many requests in a row. The search gives up sooner if input records already work. */
const MAX_REFUSED = 100
const MAX_REFUSED_BESIDE_RECORDS = 12
/** Only a few routes are kept, because they share the requests of a trial. */
const MAX_KEPT = 3
const MAX_REPORTED = 4
/** These headers get the id. A service may refuse a request without them, or drop a request with a repeated value. */
const ID_HEADER = /^(?:x-)?idempotency-key$/
const REACHES_KAFKA = /^topic |outbox/i

export interface RequestLearning {
  /** The learners that fix what stops a handler, such as a missing table. */
  readonly learners: readonly Learner[]
  readonly run: Run
  readonly tries: ((because: string) => void) | undefined
}

/** @returns `known` with requests, or with the reason why it has none */
export async function learnRequests(known: LearnedService, learning: RequestLearning): Promise<LearnedService> {
  const { service, observed, hasSideEffects } = known
  const code = codeOf(service)
  const ports = observed && LOAD_BALANCER.in(observed.outside).ports.get(service.name)
  const produces =
    code.callsOf('producer', 'Producer').length > 0 || code.mentions('ClientKafka', 'ClientKafkaProxy', 'ClientProxy')
  if (ports === undefined || (service.isConsumer && !(hasRoute(code) && produces))) return known
  if (hasSideEffects && !hasPlainRoute(code)) return known
  const idHeaders = [...new Set(code.words.map(word => word.toLowerCase()))].filter(word => ID_HEADER.test(word))
  const { draft, routes, found } = await search(known, learning, { candidates: routesIn(code), idHeaders })
  const hasPorts = ports.size > 1
  const tried = await confirm(known, draft, found, learning, (base, kept) =>
    withRoutes(base, kept, idHeaders, hasPorts),
  )
  if (tried === undefined)
    return hasSideEffects ? known : { ...known, lacks: [...whyNone(routes, found), ...known.lacks] }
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
      ...(unfed.length > 0
        ? [`unchecked ${unfed.join(', ')}: gets no records, since none with a side effect was found`]
        : []),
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
  { learners, run, tries }: RequestLearning,
  options: { readonly candidates: readonly Route[]; readonly idHeaders: readonly string[] },
) {
  const hints = hintsOf(service.sources.project, service.files)
  const maxRefused = hasSideEffects ? MAX_REFUSED_BESIDE_RECORDS : MAX_REFUSED
  let draft = hasSideEffects ? first : withoutFeeds(first)
  for (let round = 1; ; round++) {
    tries?.('looking for routes that write to Kafka')
    const probe = new RequestProbe({
      ...options,
      program: service.name,
      hints,
      maxRefused,
      isPlainOnly: hasSideEffects,
    })
    const given = SERVICE_PROBE.given(probe)
    let learned!: ReturnType<RequestProbe['close']>
    const seen = await run(withoutFeeds(draft), { given, settleMs: MAX_PROBE_MS, restarts: true }).finally(
      () => void (learned = probe.close()),
    )
    const routes = probe.routes ?? []
    const found = routes.flatMap((route): readonly FoundRoute[] => {
      const best = learned.get(nameOf(route))
      return best?.hasEffect === true ? [{ route, ...best }] : []
    })
    let next = withTopics(draft, seen)
    const isLast = hasSideEffects || round === MAX_PROBES || routes.every(needsLogin)
    if (found.some(reachesKafka) || isLast) return { draft: next, routes, found }
    if (next.writes.length === draft.writes.length) {
      let proposal
      for (const learner of learners) proposal ??= await learner.propose(draft, seen, run)
      if (proposal === undefined) return { draft, routes, found }
      next = proposal.draft
    }
    draft = next
  }
}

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
  // If no route seems to reach Kafka, all are tried: an outbox table with another name only shows once its relay runs.
  let kept = (found.some(reachesKafka) || known.hasSideEffects ? found.filter(reachesKafka) : found).slice(0, MAX_KEPT)
  for (let round = 0; round < MAX_PROBES && kept.length > 0; round++) {
    tries?.(`with requests to ${kept.map(({ route }) => nameOf(route)).join(', ')}`)
    const observed = await run(written(draft, kept))
    const next = withTopics(draft, observed)
    const working = workingTopics(observed)
    const sent = [...SENT_REQUESTS.in(observed.outside).values()]
    const inKafka = new Set(
      observed.sideEffects.flatMap(({ sink, text }) => (sink.startsWith('topic ') ? [...idsIn(text)] : [])),
    )
    // Routes take turns, in the order of the definition.
    const names = [...new Set(sent.map(({ route }) => route))]
    const good = kept.filter(
      (_, at) => working.includes(names[at]!) && sent.every(({ id, route }) => route !== names[at] || inKafka.has(id)),
    )
    const relayed = good.length === 0 ? withRelay(draft, known.service) : undefined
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
