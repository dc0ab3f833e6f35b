/** The part of `trial init` for several programs: says at once what they lack, and learns one definition for all. */
import type { ExitCode } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Checkout } from '../../init/command/found-command.ts'
import { learnCommand, surmiseCommand } from '../../init/command/learn-command.ts'
import type { Draft } from '../../init/draft.ts'
import { commandIn } from '../../init/obstacles.ts'
import { findSystem, type FoundSystem, type SystemProgram } from '../../init/system/find-system.ts'
import { givenPrograms, hasNoSource } from '../../init/system/members.ts'
import { notProvided, notStarted, sharedRedis } from '../../init/system/not-provided.ts'
import { databaseNames } from '../../init/system/system-draft.ts'
import { byInput, SystemStart, takingPart } from '../../init/system/system-start.ts'
import { installedPostgres } from '../../service/databases/postgres/real/installation.ts'
import { requireConsent } from '../../service/hosting/process/network/consent.ts'
import { networkAbilities } from '../../campaign/subjects/process/run-survey.ts'
import type { CliOutput } from '../output.ts'
import { refuse } from './conclude.ts'
import { processTries, tellCommand } from './init-command.ts'
import { learningFor, type PlacedRequest } from './service-request.ts'
import { factLine, replacedFacts } from '../../init/fact-lines.ts'

const namesOf = (programs: readonly SystemProgram[]): string => programs.map(({ name }) => name).join(', ')

/**
 * A system needs a sample, or `--program`: nothing in the source says which of its topics are its input.
 * @returns undefined if one program is to be tested
 */
export async function initSystem(
  checkout: Checkout,
  below: string,
  request: PlacedRequest,
  output: CliOutput,
): Promise<ExitCode | undefined> {
  const { given, wanted, command, isTried } = request
  const chosen = givenPrograms(request.programs)
  const isSingle = wanted !== undefined || command.length > 0
  if (isSingle && chosen.length > 0)
    throw new TrialError('usage', '--program does not go with --service or a command after --', 'give each --program')
  if (chosen.length === 0 && (isSingle || given.routes.length + given.records.length === 0)) return undefined
  const found = findSystem(checkout, below, chosen)
  const ranked = byInput(found.programs, given)
  const programs = chosen.length > 0 ? ranked : takingPart(ranked, given)
  const system = { ...found, programs }
  if (chosen.length === 0 && programs.length < 2) {
    const built = found.containers.flatMap(({ name, build }) => (build === undefined ? [] : name))
    const dropped = notStarted(found).filter(name => built.includes(name))
    if (dropped.length > 0)
      output.warn(
        `warning: ${found.file} also builds ${dropped.join(', ')}, for which no program was found. ` +
          'To test several programs, give each --program NAME=COMMAND',
      )
    return undefined
  }
  const machine = { ...(await networkAbilities()), postgres: installedPostgres() }
  for (const sentence of [...warningsOf(system), ...(machine.canIsolate ? [] : notMigrated(programs))])
    output.warn(`warning: ${sentence}`)
  const placed = { ...request, otherPrograms: () => [] }
  const obstacle = obstacleOf(programs, machine.postgres !== undefined)
  if (obstacle !== undefined) return refuse('the system', namesOf(programs), obstacle, placed, output)
  if (isTried) await requireConsent('the system', request.switches)
  const start = new SystemStart(programs, machine, given)
  const learning = learningFor(placed, processTries(programs[0]!.name, placed, output), output)('the system')
  const learned = isTried ? await learnCommand(start, learning) : surmiseCommand(start, given)
  const assumes = [...factsOf(system, found), ...replacedIn(learned.draft), ...learned.assumes]
  return tellCommand(start, { ...learned, assumes }, placed, output)
}

function factsOf(system: FoundSystem, all: FoundSystem): readonly string[] {
  const { programs } = system
  const names = databaseNames(programs)
  const ofPrograms = programs.flatMap(({ name, found, surroundings, database }) => {
    const own = names.get(database?.identity ?? '')
    const folder = (found.typedIn ?? found.folder) || '.'
    const command = `\`${surroundings.written.words(found.command).join(' ')}\` in ${folder}`
    return factLine('starts', [`${name}: ${command}`, ...(own === undefined ? [] : [`database ${own}`])])
  })
  const left = all.programs.flatMap(one => (programs.includes(one) || one.container ? [] : one.name))
  return [
    ...factLine('programs', [namesOf(programs), ...(system.file === undefined ? [] : [`from ${system.file}`])]),
    ...ofPrograms,
    ...factLine('not run', [...notStarted(system), ...left]),
  ]
}

function warningsOf(system: FoundSystem): readonly string[] {
  const lacking = notProvided(system).map(({ what, programs, evidence, isOwn }) => {
    const uses = `${programs.join(', ')} ${programs.length === 1 ? 'uses' : 'use'} ${what} (${evidence})`
    return isOwn
      ? `${uses}, which does not run: calls to it get \`responses\`. To run it, add --program ${what}=COMMAND`
      : `${uses}, which a trial cannot provide. What goes there is not checked, and work that needs it may fail`
  })
  const unmatched = system.programs
    .filter(hasNoSource)
    .map(
      ({ name }) =>
        `neither the name nor the command of ${name} matches a program that init has found, so its source is not ` +
        'read. The config may lack its variables and tables. If it has a Kafka client, use its folder as NAME',
    )
  const redis = sharedRedis(system)
  return [
    ...unmatched,
    ...lacking,
    ...(redis.length < 2 ? [] : [`one Redis stands for ${redis.join(', ')}, so their keys are shared`]),
  ]
}

const notMigrated = (programs: readonly SystemProgram[]): readonly string[] =>
  programs.flatMap(({ name, database }) =>
    database?.tables?.setup === undefined
      ? []
      : `the migration tool of ${name} is left out, because it could reach your own database without isolation. ` +
        'Give its tables as `migrations`',
  )

/** What no config can make up for. */
function obstacleOf(programs: readonly SystemProgram[], hasServer: boolean): string | undefined {
  const tied = programs.filter(({ tie }) => tie !== undefined)
  if (tied.length > 0)
    return (
      `the compose file does not say which of ${tied[0]!.tie!.join(', ')} runs in ${namesOf(tied)}. ` +
      `Give each --program NAME=COMMAND, with the command as you would type it in ${tied[0]!.found.folder || '.'}`
    )
  const unbuilt = programs.filter(({ found }) => !found.isBuilt)
  if (unbuilt.length > 0) {
    const builds = new Set(unbuilt.map(({ found: { build } }) => commandIn(build.command, build.folder)))
    const how = unbuilt.some(({ found }) => found.jarWithoutLibraries) ? ' with the libraries needed to start' : ''
    return (
      `${namesOf(unbuilt)} ${unbuilt.length === 1 ? 'is' : 'are'} not built${how}. Run ${[...builds].join(', ')}, ` +
      'and run `trial init` again, or give each --program NAME=COMMAND'
    )
  }
  const names = [...databaseNames(programs).values()]
  return names.length > 0 && !hasServer && programs.some(({ databases }) => databases.includes('postgres'))
    ? `it has the databases ${names.join(', ')}, but PGlite has only one. Install PostgreSQL, and try again`
    : undefined
}

/** Those of the main program are told like those of a single one. */
const replacedIn = ({ programs = [] }: Draft): readonly string[] =>
  programs.flatMap(({ name, env, written }) => replacedFacts(written.replacedIn(env), name))
