/** The `conditions` that `trial init` writes: modest bounds, for the conditions that this service can meet. */
import { CATALOGUE } from '../plan/conditions/catalogue.ts'
import { whyNotTried } from '../plan/conditions/named-conditions.ts'
import { writtenAmount } from '../plan/conditions/units.ts'
import { POSTGRES_HOST } from '../service/databases/postgres-host.ts'
import { resolveService } from '../service/definition/resolve-service.ts'
import { programsOf } from '../service/definition/programs.ts'
import { TopicSchemas } from '../service/registry/topic-schemas.ts'
import { factsOf } from '../service/workload/service-facts.ts'
import type { Draft } from './draft.ts'

/** The code of each entry. */
export function suggestedConditions(draft: Draft): readonly string[] {
  const { name, entry, command, feeds, fields, postgres, stores = {} } = draft
  // The functions of a draft are still code, and no condition depends on them.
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
    if (scale?.suggested === undefined) return []
    const bound = writtenAmount(scale.unit, scale.suggested)
    return `${condition}: ${scale.unit === 'records' ? bound : `'${bound}'`}`
  })
}
