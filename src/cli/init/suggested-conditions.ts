/**
 * Chooses the `conditions` that `trial init` writes into a config. A condition is something ordinary in production,
 * such as a backlog. Each condition that applies to the service and has a suggested bound gets that bound.
 */
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { whyNotTried } from '../../plan/conditions/named-conditions.ts'
import { writtenAmount } from '../../plan/conditions/units.ts'
import { POSTGRES_HOST } from '../../service/databases/postgres-host.ts'
import { resolveService } from '../../service/definition/resolve-service.ts'
import { programsOf } from '../../service/definition/programs.ts'
import { TopicSchemas } from '../../service/registry/topic-schemas.ts'
import { factsOf } from '../../service/workload/service-facts.ts'
import type { Draft } from './draft.ts'

/** Returns the source code of each entry of `conditions`. */
export function suggestedConditions(draft: Draft): readonly string[] {
  const { name, entry, command, feeds, fields, postgres, stores = {} } = draft
  // The draft's functions are still source text. No condition depends on them, so an outline of the service is enough.
  const outline = resolveService({
    name,
    ...(command === undefined ? { entry } : { command }),
    feeds: feeds.map(({ topic }) => ({ name: topic })),
    ...('requests' in fields && { requests: [{ path: '/' }] }),
    strict: true,
  })
  const databases = [...(postgres ? [POSTGRES_HOST] : []), ...Object.keys(stores)].map(host => ({ name: host }))
  // The outline names no file, so any folder will do.
  const service = { definition: outline, schemas: new TopicSchemas(outline, '.'), folder: '.' }
  const facts = factsOf(service, programsOf(outline, 0), databases)
  const possible = CATALOGUE.filter(one => whyNotTried(one, command ? 'command' : 'entry', facts) === undefined)
  return possible.flatMap(({ name: condition, scale }) => {
    if (scale?.defaultBound === undefined) return []
    const bound = writtenAmount(scale.unit, scale.defaultBound)
    return `${condition}: ${scale.unit === 'records' ? bound : `'${bound}'`}`
  })
}
