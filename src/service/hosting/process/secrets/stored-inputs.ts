/**
 * Masks the tokens in the URLs of a recording when it is stored. The run itself has them, because a generated id looks
 * the same, and the verdict follows ids from calls to records, rows and responses. Only the end of the run shows that
 * nothing else has a value. Then all of its places get one fingerprint, so that a replay finds the same.
 */
import { isInNamedSink, revealedCredentials } from '../../../../base/secrets/secrets.ts'
import type { SessionInput } from '../../../../plan/served-session.ts'
import { withoutIds } from '../../../side-effects.ts'
import { IN_PATH } from '../../secrets/http-credentials.ts'
import { Masks } from '../../secrets/masks.ts'
import { RUNNER_HOST } from '../../workload/experiment-state.ts'
import type { RecordedEvent } from '../events.ts'
import { fingerprint } from './masked-call.ts'

const WITH_TEXT: ReadonlySet<string> = new Set(['call', 'line', 'exit'])

type Hide = (json: string) => string

function hiderOf(tokens: readonly string[]): Hide {
  if (tokens.length === 0) return String
  // The name of a sink has `{id}` for all digits that look like an id.
  const forms = tokens.flatMap(token =>
    [String, withoutIds].map(form => [form(fingerprint(token)), form(token)] as const),
  )
  const masks = new Masks(forms)
  return json => masks.hide(json, (_, mask) => mask)
}

/** What reference runs have shown may name a sink that this run has not called. */
function tokensOfOtherRuns({ credentials = [] }: RecordedEvent): readonly string[] {
  const own = new Set(credentials.flatMap(([, value]) => [value, withoutIds(value)]))
  return revealedCredentials().flatMap(([name, value]) =>
    name === IN_PATH && !own.has(value) && !isInNamedSink(value) ? value : [],
  )
}

export function* storedInputs(inputs: Iterable<SessionInput>): Generator<SessionInput> {
  let hide: Hide | undefined
  let hideOthers: Hide = String
  for (const input of inputs) {
    if (input[1] !== 'service') {
      yield input
      continue
    }
    const [at, , host] = input
    let event = input[3] as RecordedEvent
    const { urlTokens, credentials = [], ...rest } = event
    if (urlTokens !== undefined) {
      hide = hiderOf(urlTokens)
      hideOthers = hiderOf(tokensOfOtherRuns(event))
      const held = credentials.filter(([, value]) => !urlTokens.includes(value))
      event = { ...rest, ...(held.length > 0 && { credentials: held }) }
    }
    if (hide !== undefined && (host === RUNNER_HOST || WITH_TEXT.has(event.kind))) {
      const json = hide(JSON.stringify(event))
      event = JSON.parse('comparison' in event ? hideOthers(json) : json)
    }
    yield [at, 'service', host, event]
  }
}
