/**
 * Finds the programs of a system (several programs that are tested together) in a compose file or a monorepo, with the
 * variables and databases of each. This is the first step of `trial init` for a system.
 */
import { commandOfService, findCommands } from '../command/find-commands.ts'
import type { Checkout } from '../command/found-command.ts'
import type { Database } from '../command/setting-values.ts'
import { type Surroundings, surroundingsOf } from '../command/surroundings.ts'
import { findServices } from '../project/survey.ts'
import { composeFilesOf, type Container } from './containers.ts'
import { givenMembers, type GivenProgram, type Member, membersOf, membersOfFolders } from './members.ts'
import { type UsedDatabase, usedDatabase } from './own-databases.ts'
import { type Reference, referencesOf, serverOf, variablesOf } from './program-variables.ts'

export interface SystemProgram extends Member {
  readonly surroundings: Surroundings
  readonly references: readonly Reference[]
  readonly databases: readonly Database[]
  readonly database: UsedDatabase | undefined
  readonly env: Readonly<Record<string, string>>
}

export interface FoundSystem {
  /** The compose file, or undefined if no compose file starts the programs. */
  readonly file: string | undefined
  readonly containers: readonly Container[]
  readonly programs: readonly SystemProgram[]
}

const REPLACED_BY: Partial<Record<Database, Database>> = { postgres: 'mysql', mysql: 'postgres' }

/**
 * @param below only files in this folder count
 * @param given the programs that the user has named. If there are any, only these run.
 * @throws TrialError('usage') if a program is named without a command and is not found
 */
export function findSystem(checkout: Checkout, below: string, given: readonly GivenProgram[] = []): FoundSystem {
  const { project } = checkout
  const ofNode = findServices(project, below).filter(({ entry }) => entry.file !== '')
  const candidates = [...findCommands(checkout, below), ...ofNode.map(service => commandOfService(checkout, service))]
  const files = composeFilesOf(project, below).map(one => ({ ...one, members: membersOf(one.containers, candidates) }))
  const [compose] = files.sort((a, b) => b.members.length - a.members.length)
  const { containers = [], members: started = [] } = compose ?? {}
  // Many compose files start only the servers, and developers start the programs themselves.
  const found = started.length > 0 ? started : membersOfFolders(candidates)
  const members =
    given.length === 0 ? found : givenMembers(given, { members: started, containers, candidates }, checkout, below)
  const programs = members.map(member => programOf(member, members, containers))
  return { file: members.some(({ container }) => container) ? compose!.file : undefined, containers, programs }
}

function programOf(member: Member, members: readonly Member[], containers: readonly Container[]): SystemProgram {
  const surroundings = surroundingsOf(member.found)
  const references = referencesOf(member, containers)
  const named = references.flatMap(reference => {
    const server = serverOf(reference)
    return server === undefined || server === 'kafka' || server === 'registry' ? [] : server
  })
  // A program may have the drivers of several databases. The variables of its container say which is used.
  const ofSource = surroundings.databases.filter(one => !named.some(other => REPLACED_BY[other] === one))
  const databases = [...new Set([...named, ...ofSource])]
  const { env, written } = variablesOf(member, { members, containers, databases, surroundings })
  const evidence = { member, surroundings, references, databases, env }
  const database = usedDatabase(evidence, members, containers)
  return { ...member, surroundings: { ...surroundings, written }, references, databases, env, database }
}
