/**
 * Adds the HTTP requests from the user's samples or OpenAPI file to the draft config of `trial init`. If a request has
 * no side effect, the route's next body is tried, and a route without a working body is dropped.
 */
import { block, quoted } from '../config-text.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import type { GivenRoute } from '../given/given-input.ts'
import { named, workingTopics } from '../progress.ts'
import { FeedCode } from '../records/feed-code.ts'
import { type RecordPlan, samplesCode } from '../records/record-plan.ts'
import { changed, constant, ID, text } from '../records/shape.ts'
import { MAX_ROUTES } from '../try-draft.ts'
import { leftOut } from '../left-out.ts'

interface SentRoute {
  readonly route: GivenRoute
  readonly plan: RecordPlan
}

const nameOf = ({ method, path }: GivenRoute): string => `${method} ${path.split('?')[0]}`

export class RoutesLearner implements Learner {
  private readonly routes: readonly GivenRoute[]
  private sent: readonly SentRoute[]

  constructor(routes: readonly GivenRoute[]) {
    this.routes = routes
    this.sent = routes.slice(0, MAX_ROUTES).map(route => ({ route, plan: route.plans[0]! }))
  }

  prepare(draft: Draft): Draft {
    return this.sent.length === 0 ? draft : this.applied(draft)
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    // The routes take turns in the order of the definition, so `names` lines up with `this.sent`.
    const names = [...new Set([...observed.runState.sentRequests.values()].map(({ route }) => route))]
    if (names.length !== this.sent.length) return undefined
    const works = (_: SentRoute, at: number): boolean => workingTopics(observed).includes(names[at]!)
    const next = this.sent.flatMap((one, at) => {
      const plan = works(one, at) ? one.plan : one.route.plans[one.route.plans.indexOf(one.plan) + 1]
      return plan === undefined ? [] : { route: one.route, plan }
    })
    // If no route works, all routes stay in the draft, and the user is told why.
    if (next.length === 0 || this.sent.every(works)) return undefined
    this.sent = next
    return { draft: this.applied(draft), because: `with requests to ${this.namesSent}` }
  }

  /** Returns the sample files of the routes that had side effects. */
  workingFiles(observed: Observed): readonly string[] {
    const names = [...new Set([...observed.runState.sentRequests.values()].map(({ route }) => route))]
    return this.sent.flatMap(({ plan }, at) => (workingTopics(observed).includes(names[at]!) ? plan.from : []))
  }

  private get namesSent(): string {
    return named([...new Set(this.sent.map(({ route }) => nameOf(route)))])
  }

  tell() {
    const unsent = this.routes.filter(route => !this.sent.some(one => one.route === route)).map(nameOf)
    const why = `gets no requests, since they had no side effect or ${MAX_ROUTES} other routes came first`
    return {
      assumes: [
        ...(this.sent.length > 0 ? [`requests  ${this.namesSent}, from ${this.sent[0]!.plan.from}`] : []),
        ...leftOut(unsent, why),
      ],
    }
  }

  private applied(draft: Draft): Draft {
    const { requests: _, ...fields } = draft.fields
    const requests = block(
      'requests: ',
      this.sent.map(one => requestCode(one, draft)),
      '[]',
    ).slice('requests: '.length)
    return { ...draft, fields: { ...fields, ...(this.sent.length > 0 && { requests }) } }
  }
}

function requestCode({ route: { method, path }, plan }: SentRoute, { requestPort: port }: Draft): string {
  const shape = changed(plan.kinds[0]!.shape, [['key', path.includes(ID) ? text(path) : constant(path)]])
  const { key, value, ...others } = new FeedCode(shape).fields()
  const fields = {
    ...(method !== 'POST' && { method: quoted(method) }),
    path: key!.replace(/^\(\) => /, ''),
    ...(port !== undefined && { port: String(port) }),
    ...(plan.samples === undefined ? { body: value, ...others } : { samples: samplesCode(plan) }),
    ...(plan.samples === undefined && { vary: 'true' }),
  }
  const parts = Object.entries(fields).map(([name, code]) => `${name}: ${code}`)
  return block('', parts, '{}', 2)
}
