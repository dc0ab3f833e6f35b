/**
 * Lists the environment variables that a service reads or that its project documents, with the values that they had in
 * the run. `trial doctor` uses the list to point out variables that may be missing.
 */
import { posix, relative, resolve, sep } from 'node:path'
import { readEnvFile } from '../../formats/env-file.ts'
import { commandOfService, findCommands } from '../command/find-commands.ts'
import type { Checkout } from '../command/found-command.ts'
import { propertiesOf, settingsOf } from '../command/settings.ts'
import { typedCommand } from '../command/typed-command.ts'
import type { Observed } from '../draft.ts'
import { openValue } from '../learners/variable-values.ts'
import { unlessRefused } from '../parsers/refused.ts'
import { repositoryOf } from '../../service/hosting/project-files.ts'
import { isBelow, openProject } from '../project/project.ts'
import { isEnvFile, isExampleFile } from '../../base/secrets/env-file.ts'
import { startOptions } from '../../service/definition/programs.ts'
import { variablesOfFolder } from '../../service/hosting/env-files.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { VariableUses } from '../project/variable-uses.ts'
import { Launch, withEnvFiles } from '../../service/hosting/process/launch.ts'
import { findServices } from '../project/survey.ts'

/** Without an address, the variables that name the brokers would look empty. */
const ANY_BROKER = ['broker']

export interface ServiceVariable {
  readonly name: string
  /** Undefined if the variable was not set. The value is never shown, since it may be secret. */
  readonly value: string | undefined
  /** The default that the source code uses when the variable is unset. Empty if that default is computed. */
  readonly fallback?: string | undefined
  /** The example file, such as `.env.example`, that lists the variable. The path is relative to the project. */
  readonly documentedIn?: string
  /** The value in that example file, unless it may be secret. */
  readonly example?: string | undefined
}

/** The folder in which the main program starts, relative to the project. */
export const startFolder = ({ definition, folder }: NonNullable<Observed['service']>, { root }: Checkout): string =>
  relative(root, resolve(folder, definition.cwd ?? '.')).replaceAll(sep, '/')

/** Lists the `.env` files and their examples in `cwd` and the folders above it, the nearest first. */
export const envFilesOf = ({ project }: Checkout, cwd: string): readonly string[] =>
  project.files
    .filter(file => isEnvFile(file) && isBelow(posix.dirname(file).replace(/^\.$/, ''), cwd))
    .sort((a, b) => b.split('/').length - a.split('/').length)

export function variablesOf(observed: Observed, checkout: Checkout): readonly ServiceVariable[] {
  const { service } = observed
  if (service === undefined) return []
  const { definition, folder } = service
  const cwd = startFolder(service, checkout)
  const values =
    definition.command === undefined
      ? startOptions(withEnvFiles(definition, folder), folder, ANY_BROKER, true).environment
      : { ...variablesOfFolder(resolve(checkout.root, cwd)), ...new Launch(definition, definition, folder).variables }
  const all = new Map<string, ServiceVariable>()
  const read = new Set<string>()
  const add = (name: string, parts: Partial<ServiceVariable>): void => {
    // A simulated service may have set the variable by loading a file itself. Its value is then unknown, and left
    // empty.
    const value = values[name] || (values[name] !== '' && observed.variables.get(name) === true ? '' : undefined)
    if (parts.documentedIn === undefined) read.add(name)
    all.set(name, { name, value, ...parts, ...all.get(name) })
  }
  for (const file of envFilesOf(checkout, cwd).filter(isExampleFile))
    for (const { name, value, line } of readEnvFile(file, checkout.project.text(file) ?? ''))
      add(name, { documentedIn: file, example: openValue(name, [{ value, isPrivate: false, file, line }]) })
  if (definition.command === undefined)
    for (const [name, fallback] of ownReads(observed, checkout)) add(name, { fallback })
  else {
    const settings = unlessRefused(() => {
      const ofNode = findServices(checkout.project, cwd).map(one => commandOfService(checkout, one))
      const found = typedCommand(definition.command!, [...findCommands(checkout, cwd), ...ofNode], checkout, cwd)
      return settingsOf(found, propertiesOf(found).properties)
    })
    for (const { name, fallback } of settings ?? []) if (!name.startsWith('-')) add(name, { fallback })
  }
  // An example above the folder of the program may describe the other programs of a monorepo.
  const isOwn = ({ name, documentedIn = '' }: ServiceVariable) => read.has(name) || isBelow(cwd, documentedIn)
  return [...all.values()].filter(isOwn)
}

/** Lists the variables that the service read and that its source names. Libraries read many others that nobody sets. */
function ownReads({ variables }: Observed, { project }: Checkout) {
  const names = (file: string): boolean => (project.text(file)?.match(/\w+/g) ?? []).some(word => variables.has(word))
  const files = project.files.filter(file => /(?<!trial\.config)\.[cm]?[jt]s$/.test(file) && names(file))
  const uses = new VariableUses(new ProgramCode(project, files))
  const own = [...variables.keys()].filter(name => uses.names.has(name))
  return own.map(name => [name, uses.hasDefault(name) ? '' : undefined] as const)
}

export function checkoutOf(folder: string): Checkout {
  const root = repositoryOf(folder)
  return { root, project: openProject(root, relative(root, folder).replaceAll(sep, '/')) }
}
