/**
 * Removes from the final draft config of `trial init` each database that was only guessed from a dependency, and to
 * which no process connected.
 */
import type { Draft } from '../draft.ts'
import type { Learned } from '../learn.ts'

/** Returns whether a variable, a flag, a migration or a setup command suggests that the database is needed. */
function isConfigured(draft: Draft, name: string): boolean {
  const { migrations = [] } = (name === 'postgres' ? draft.postgres : draft.stores?.[name as 'redis']) ?? {}
  const programs = [draft, ...(draft.programs ?? [])]
  const texts = programs.flatMap(({ command = [], env }) => [...command, ...Object.values(env)])
  const hasOwn = name !== 'redis' && programs.some(({ database }) => database !== undefined)
  const hasSetup = programs.some(({ setup = [] }) => setup.length > 0)
  return migrations.length > 0 || hasOwn || hasSetup || texts.some(text => text.includes(name))
}

/** Changes nothing unless the last run was valid, since a failing program may not have reached its database yet. */
export function withoutUnusedDatabases(learned: Learned): Learned {
  const { draft, observed, assumes } = learned
  const survey = observed?.process
  if (observed === undefined || survey?.verdict !== 'valid') return learned
  const unused = (survey.unusedDatabases ?? []).filter(name => !isConfigured(draft, name))
  if (unused.length === 0) return learned
  const portsOf = ({ ports }: Pick<Draft, 'ports'>) =>
    Object.fromEntries(Object.entries(ports).filter(([, protocol]) => !unused.includes(protocol)))
  const { postgres, programs, stores = {}, ...rest } = draft
  const warnings = (survey.warnings ?? []).filter(line => !unused.some(name => line.includes(`\`${name}\``)))
  return {
    ...learned,
    draft: {
      ...rest,
      ports: portsOf(draft),
      ...(programs && { programs: programs.map(one => ({ ...one, ports: portsOf(one) })) }),
      ...(postgres && !unused.includes('postgres') && { postgres }),
      stores: Object.fromEntries(Object.entries(stores).filter(([name]) => !unused.includes(name))),
    },
    observed: { ...observed, process: { ...survey, warnings } },
    assumes: [...assumes, `not used  ${unused.join(', ')}: no process connected to it`],
  }
}
