/** Writes the HTTP routes that `trial init` has found as the source code of the config's `requests` field. */
import { block, quoted, timesCode } from '../config-text.ts'
import type { Draft } from '../draft.ts'
import { inputField } from '../proposed-lines.ts'
import { FeedCode } from '../records/feed-code.ts'
import type { Learned } from '../records/probe.ts'
import { withServiceSeed } from '../records/service-seed.ts'
import { changed, constant, ID, leafValue, pathOf, text } from '../records/shape.ts'
import { ANY_PARAMETER, nameOf, PARAMETER, type ProbedRoute } from './request-probe.ts'

export interface FoundRoute extends Learned {
  readonly route: ProbedRoute
  /** The number of side effects in each sink where a request has more than one. */
  readonly times?: ReadonlyMap<string, number> | undefined
}

/** @param hasPorts true if the service listens on several ports, so that each request must name its port */
export function withRoutes(
  draft: Draft,
  found: readonly FoundRoute[],
  idHeaders: readonly string[],
  hasPorts: boolean,
): Draft {
  const common = new FeedCode(new Map(found.flatMap(({ shape }) => [...shape])))
  const responses = common.responses()
  const codes = found.map(one => requestCode(one, idHeaders, hasPorts))
  const requests = block('requests: ', codes, '[]').slice('requests: '.length)
  // Seeds and responses for the records take precedence. If a request then lacks something, the next run shows it.
  const seeded = withServiceSeed(draft, draft.seededKinds ?? found)
  return { ...seeded, fields: { ...(responses && { responses }), ...seeded.fields, requests } }
}

function requestCode({ route, shape, rows, times }: FoundRoute, idHeaders: readonly string[], hasPorts: boolean) {
  const key = shape.get('key') ?? constant(ANY_PARAMETER)
  const parameter = key.is === 'text' ? key.template : key.is === 'id' ? ID : String(leafValue(key, 0))
  const template = route.path.replace(PARAMETER, () => parameter)
  // The path is written like a record's key, so that a UUID in it equals the UUID in the body and in the seeded rows.
  const sent = changed(shape, [
    ['key', template.includes(ID) ? text(template) : constant(template)],
    ...idHeaders.map(name => [pathOf('headers', name), text(`request-${ID}`)] as const),
  ])
  const { key: path, value, ...others } = new FeedCode(sent).fields([rows])
  const fields = {
    ...(route.method !== 'POST' && { method: quoted(route.method) }),
    path: path!.replace(/^\(\) => /, ''),
    ...(hasPorts && { port: String(route.port) }),
    body: value,
    ...others,
    ...(times && { times: timesCode(times) }),
    vary: 'true',
  }
  const parts = Object.entries(fields).map(([name, code]) => inputField(nameOf(route), name, code!))
  return block('', parts, '{}', 2)
}
