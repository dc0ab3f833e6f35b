/**
 * Follows the credentials that a service obtains from outside hosts, so that these hosts can go on refusing one that
 * has been revoked or has expired. A credential from the service's settings is never refused in this way, because the
 * service could not replace it.
 */
import { credentialsIn } from '../../../base/secrets/credentials.ts'
import { isSecretName } from '../../../base/secrets/env-file.ts'
import { type Micros, type Millis, msToUs } from '../../../base/time.ts'
import { isFields } from '../../../base/kinds.ts'
import { jsonIn } from '../../definition/feeds/responses.ts'
import type { HttpRequest, OutsideAnswer } from '../runtime.ts'
import { idsIn, sideEffectOfCall } from '../../side-effects.ts'

/** What a service sends as its token if its login has got the default response, which has no fields. */
const MISSING = 'undefined'
/** A shorter text may stand in a response and in a header by coincidence. */
const MIN_LENGTH = 3

/** The latest response to one process from an endpoint whose calls belong to no record. */
interface Grant {
  /** The sink of the call. */
  readonly source: string
  /** The texts in the response. Any of them may turn out to be a credential. */
  readonly texts: readonly string[]
  /** `expires_in`, as OAuth 2.0 defines it. */
  readonly lifetimeMs: Millis | undefined
}

interface Holder {
  readonly grants: Map<string, Grant>
  /** By each credential that has got a 401, the origin that refuses it. */
  readonly revoked: Map<string, string>
}

const textsIn = (data: unknown): readonly string[] =>
  typeof data === 'string' ? [data] : typeof data === 'object' && data ? Object.values(data).flatMap(textsIn) : []

/** The credentials in the headers of a call, without a scheme such as `Bearer`. */
const presentedIn = ({ headers }: HttpRequest): readonly string[] =>
  Object.entries(headers).flatMap(([name, value]) =>
    (name === 'authorization' ? [String(value)] : credentialsIn(name, String(value))).map(one =>
      one.replace(/^\w+ +/, ''),
    ),
  )

const originOf = ({ url }: HttpRequest): string => url.split('/', 3).join('/')

/**
 * A service also sends `MISSING` if a setting lacks its token. So a call with the default response counts as a login
 * only if it asks for a credential or has one.
 */
function mayBeLogin(call: HttpRequest): boolean {
  const presented = presentedIn(call)
  const name = call.url.split('?')[0]!.split('/').at(-1)!
  if (call.method !== 'POST' || presented.includes(MISSING)) return false
  return isSecretName(name) || presented.length > 0 || credentialsIn('', call.body).length > 0
}

export class ObtainedCredentials {
  /** The sinks of the calls that have returned a credential which the service then used. */
  readonly sources = new Set<string>()
  /** The sources whose response had a text that the service then sent in an `Authorization` header. */
  readonly issuers = new Set<string>()
  readonly lifetimesMs = new Set<Millis>()
  /** The sinks of the calls that have had a valid credential. Another endpoint may be the one that renews it. */
  private readonly guarded = new Set<string>()
  private readonly holders = new Map<string, Holder>()
  /** A host may issue one token again and again, and processes may share it, so its latest issue counts. */
  private readonly expiries = new Map<string, Micros>()

  /** @param response undefined for the default response */
  got(process: string, call: HttpRequest, response: OutsideAnswer | undefined, now: Micros): void {
    const { sink: source, text } = sideEffectOfCall(call)
    if ((response?.status ?? 200) >= 300 || (idsIn(text).size > 0 && !this.sources.has(source))) return
    const body = Buffer.from(response?.body ?? '').toString()
    const data = jsonIn(body) ?? body
    const texts = response ? textsIn(data).filter(one => one.length >= MIN_LENGTH) : mayBeLogin(call) ? [MISSING] : []
    const seconds = isFields(data) ? Number(data['expires_in']) : NaN
    const lifetimeMs = seconds > 0 ? Math.ceil(1_000 * seconds) : undefined
    const holder = this.holders.get(process) ?? { grants: new Map(), revoked: new Map() }
    this.holders.set(process, holder)
    holder.grants.set(source, { source, texts, lifetimeMs })
    for (const one of texts) {
      holder.revoked.delete(one)
      if (lifetimeMs !== undefined) this.expiries.set(one, now + msToUs(lifetimeMs))
    }
  }

  /** Notes where the credentials of a call come from, and returns those that the process has obtained itself. */
  private usedIn(process: string, call: HttpRequest): readonly string[] {
    const grants = [...(this.holders.get(process)?.grants.values() ?? [])]
    return (grants.length === 0 ? [] : presentedIn(call)).filter(credential => {
      const giving = grants.filter(({ texts }) => texts.includes(credential))
      const isToken = credential !== MISSING && String(call.headers['authorization']).endsWith(credential)
      for (const { source, lifetimeMs } of giving) {
        this.sources.add(source)
        if (isToken) this.issuers.add(source)
        if (lifetimeMs !== undefined) this.lifetimesMs.add(lifetimeMs)
      }
      return giving.length > 0
    })
  }

  /** The host of this call refuses its credentials until the process obtains them again. */
  revoke(process: string, call: HttpRequest): void {
    this.guarded.add(sideEffectOfCall(call).sink)
    for (const one of this.usedIn(process, call)) this.holders.get(process)!.revoked.set(one, originOf(call))
  }

  /** @param now undefined if credentials do not expire in this run */
  isRefused(process: string, call: HttpRequest, now: Micros | undefined): boolean {
    const used = this.usedIn(process, call)
    const revoked = this.holders.get(process)?.revoked
    const isRevoked = !!revoked?.size && presentedIn(call).some(one => revoked.get(one) === originOf(call))
    const hasExpired = now !== undefined && used.some(one => now > (this.expiries.get(one) ?? Infinity))
    if (used.length === 0 && !isRevoked) return false
    const { sink, text } = sideEffectOfCall(call)
    if (!isRevoked && !hasExpired) this.guarded.add(sink)
    // A client may send its old token along with its login, which must still succeed.
    return (isRevoked || hasExpired) && (this.guarded.has(sink) || idsIn(text).size > 0) && !this.sources.has(sink)
  }
}
