/**
 * Builds the first draft config of `trial init` for a system of several programs. Each program gets its command and
 * variables, and a separate database if the programs do not all share one.
 */
import { DATABASE_NAME } from '../../definition/service-schema.ts'
import type { Machine } from '../command/command-start.ts'
import { startWords } from '../command/start-words.ts'
import { quoted } from '../config-text.ts'
import type { Draft, DraftProgram } from '../draft.ts'
import type { SystemProgram } from './find-system.ts'
import type { UsedDatabase } from './own-databases.ts'

const unique = <T>(all: readonly T[]): readonly T[] => [...new Set(all)]
const migrationsOf = ({ ownScripts, tables }: UsedDatabase) => [...ownScripts, ...(tables?.migrations ?? [])]
const toolOf = ({ found, database }: SystemProgram): string => `${found.folder} ${database?.tables?.from}`

/** Maps the identity of each database to its name in a trial. It is empty if no programs need separate databases. */
export function databaseNames(programs: readonly SystemProgram[]): ReadonlyMap<string, string> {
  const used = programs.flatMap(({ name, database }) => (database === undefined ? [] : { ...database, owner: name }))
  const names = new Map<string, string>()
  if (!used.some(one => used.some(other => other.store === one.store && other.identity !== one.identity))) return names
  for (const { identity, name, owner } of used) {
    // The program's name is used if two servers have databases of the same name, or if the name is `postgres`, which
    // stands for the shared database.
    const isTaken = name === 'postgres' || used.some(other => other.name === name && other.identity !== identity)
    if (!names.has(identity))
      names.set(identity, isTaken || !DATABASE_NAME.test(name) ? owner.replaceAll('-', '_') : name)
  }
  return names
}

/** @param programs the first of them is the main program */
export function systemDraft(programs: readonly SystemProgram[], machine: Machine): Draft {
  const names = databaseNames(programs)
  const stores = unique(programs.flatMap(({ databases }) => databases))
  /** The server on which the `migrations` of a program's separate database run. */
  const owning = stores.includes('postgres') ? 'postgres' : 'mysql'
  const isOwn = (database: UsedDatabase): boolean => names.size > 0 && database.store === owning
  const sharedOf = (store: string): readonly string[] =>
    unique(
      programs.flatMap(({ database }) =>
        database?.store !== store
          ? []
          : [...database.serverScripts, ...(isOwn(database) ? [] : migrationsOf(database))],
      ),
    )
  const [main, ...others] = programs.map((program): DraftProgram => {
    const name = names.get(program.database?.identity ?? '')
    const sharing = programs.filter(({ database }) => database?.identity === program.database?.identity)
    // The migrations of a database run once, however many programs share it.
    const migrates = name !== undefined && sharing[0] === program && isOwn(program.database!)
    const migrations = migrates ? unique(sharing.flatMap(({ database }) => migrationsOf(database!))) : []
    // A migration tool needs network isolation, because its settings may name the user's real database. It runs once
    // for all programs of one project.
    const runsTool = machine.canIsolate && sharing.find(one => toolOf(one) === toolOf(program)) === program
    return {
      ...programDraft(program, machine, runsTool),
      ...(name !== undefined && { database: { name, migrations } }),
    }
  })
  const server = machine.postgres === undefined ? {} : { fields: { server: quoted(machine.postgres) } }
  const ofStores = stores.flatMap(store =>
    store === 'postgres' ? [] : [[store, { migrations: sharedOf(store), fields: {} }]],
  )
  return {
    ...main!,
    programs: others,
    feeds: [],
    writes: [],
    ...(stores.includes('postgres') && { postgres: { migrations: sharedOf('postgres'), extensions: [], ...server } }),
    stores: Object.fromEntries(ofStores),
    prelude: [],
  }
}

function programDraft(program: SystemProgram, { canSharePorts }: Machine, runsTool: boolean): DraftProgram {
  const { name, found, surroundings, database } = program
  const { setup, env } = database?.tables ?? {}
  const ports = Object.fromEntries(surroundings.fixed.map(({ port, system }) => [port, system]))
  const isAlone = Object.keys(ports).length > 0 && !canSharePorts
  return {
    name,
    entry: '',
    command: startWords(found.command, surroundings.flags),
    setup: runsTool && setup !== undefined ? [setup] : [],
    args: [],
    preload: [],
    cwd: found.typedIn ?? found.folder,
    env: { ...program.env, ...env },
    ports,
    fields: isAlone ? { instances: '1' } : {},
    written: surroundings.written,
  }
}
