/**
 * Registers each credential that the HTTP traffic of one run reveals, so that all later output masks it. Calls and
 * injection points are masked only by the credentials of their own run, because those of the thread depend on its
 * earlier trials.
 */
import { addCredential, isDeclaredHarmless } from '../../../base/secrets/secrets.ts'
import { withoutIds } from '../../side-effects.ts'
import { Masks } from './masks.ts'
import type { HttpRequest } from '../runtime.ts'
import {
  type Credential,
  declaredIn,
  issuedBy,
  mayLogIn,
  type Message,
  possibleTokensIn,
  presentedIn,
} from './http-credentials.ts'
import { RunIds } from './run-ids.ts'
import type { HostContext, ServiceState } from '../service-state.ts'

/** The credentials of a simulated run, or of the simulation beside real processes. */
export function credentialsOfRun({ env, runState }: Pick<HostContext, 'env' | 'runState'>): RunCredentials {
  if (runState.credentials === undefined) {
    const survey = runState.given.pointSurvey
    // Later trials quote the baseline, which is the run with the survey.
    runState.credentials = new RunCredentials(env.isTraced || survey !== undefined, runState.runIds)
    if (survey !== undefined) survey.hideObtained = text => withoutObtained(text, runState)
  }
  return runState.credentials
}

/** Masks the credentials that the logins of this run have returned, for the name of an injection point. */
export const withoutObtained = (text: string, runState: ServiceState): string =>
  runState.credentials?.ofLogins.hideAlike(text) ?? text

export class RunCredentials {
  private readonly isKept: boolean
  private readonly ids: RunIds
  /** The name of each credential, by its value. */
  private readonly names = new Map<string, string>()
  /** How many credentials have each name. */
  private readonly counts = new Map<string, number>()
  /** The credentials that only their look in a URL shows. */
  private readonly guessed = new Set<string>()
  private readonly masks = new Masks([])
  /** Most runs never need the masks, so they are made on demand. */
  private readonly withoutMask: Credential[] = []

  /** @param isKept false for one of the many simulated trials of a campaign, of which only the result is shown */
  constructor(isKept = true, ids = new RunIds()) {
    this.ids = ids
    this.isKept = isKept
  }

  /** The service makes a call. */
  calls(call: HttpRequest): void {
    this.presents(call)
    // A recording lacks the responses that tell ids from tokens, so its own list is more exact, if it has one.
    if (call.hasListedTokens) return
    const tokens = this.withoutData(possibleTokensIn(call.url)).filter(
      ([, value]) => !this.names.has(value) && !this.ids.has(value),
    )
    for (const [, value] of tokens) this.guessed.add(value)
    this.add(tokens)
  }

  /** Like `calls`, but only names and positions show credentials, and not the look of a part of the URL. */
  presents(call: HttpRequest): void {
    this.add(this.withoutData(presentedIn(call, this.ids.hasSentIn)))
  }

  /** A value with the id of a record is data that the verdict follows, whatever its name. */
  private withoutData(credentials: readonly Credential[]): readonly Credential[] {
    return credentials.filter(([, value]) => !this.ids.hasSentIn(value))
  }

  /** The service gets the response to its call. */
  gets(call: HttpRequest, response: Message): void {
    const issued = issuedBy(call, response, this.ids.hasSentIn)
    if (mayLogIn(call, this.ids.hasSentIn))
      this.withoutMask.push(...issued.filter(([, value]) => !this.names.has(value)))
    this.add(issued)
    this.noteIdsOf(response)
  }

  /** The service responds to a request. */
  responds(response: Message): void {
    this.add(this.withoutData(declaredIn(response)))
    this.noteIdsOf(response)
  }

  private noteIdsOf({ headers = {}, body }: Message): void {
    this.ids.add(() => JSON.stringify(headers), body)
  }

  /** The masks for what the logins of this run have returned so far. */
  get ofLogins(): Masks {
    for (const [name, value] of this.withoutMask.splice(0)) this.masks.add(name, value)
    return this.masks
  }

  /** The masks for results that are still to be checked. A guessed credential may be an id that the check needs. */
  masksOfResults(): Masks {
    return new Masks(
      [...this.names].flatMap(([value, name]) => (this.guessed.has(value) ? [] : [[name, value] as const])),
    )
  }

  get all(): readonly Credential[] {
    return [...this.names].map(([value, name]) => [name, value])
  }

  /** Tells whether only its look in a URL shows that this is a credential, and the user has not denied it. */
  isGuessed(value: string): boolean {
    return this.guessed.has(value) && !isDeclaredHarmless({ name: this.names.get(value)!, value, source: 'traffic' })
  }

  /** The credentials of this run that stand in these texts, in any spelling that a report would mask. */
  heldBy(texts: Iterable<Buffer>): readonly Credential[] {
    if (this.names.size === 0) return []
    const { all } = this
    const masks = new Masks(all.map(([, value], index) => [String(index), value]))
    const held = new Set<string>()
    for (const text of texts) masks.hide(text.toString('latin1'), (secret, index) => (held.add(index), secret))
    return all.filter((_, index) => held.has(String(index)))
  }

  add(credentials: readonly Credential[]): void {
    for (const [name, value] of credentials) {
      if (this.names.has(value)) continue
      this.names.set(value, name)
      this.counts.set(name, (this.counts.get(name) ?? 0) + 1)
      // The name of a sink has `{id}` for all digits that look like an id.
      for (const form of new Set([value, withoutIds(value)]))
        addCredential(name, form, this.counts.get(name)!, this.isKept)
    }
  }
}

const ofSessions = new WeakMap<object, RunCredentials>()

/**
 * The credentials of a run of real processes, which see the traffic before it is masked for the simulation.
 * @param ids of the run's input. The first call for a session gives them
 */
export function credentialsOfSession(session: object, ids?: RunIds): RunCredentials {
  if (!ofSessions.has(session)) ofSessions.set(session, new RunCredentials(true, ids))
  return ofSessions.get(session)!
}
