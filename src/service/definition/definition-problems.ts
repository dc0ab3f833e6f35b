/** Checks what the schema of a service's definition cannot: its files, and the rules across its fields. */
import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { shownValue as shown } from '../../base/text/shown-value.ts'
import { checkName, checkTopics } from '../../../workloads/user/scripts/definition-problems.ts'
import { EXTENSIONS, type ProgramDefinition, type ServiceDefinition, type ServiceOptions } from './definition.ts'
import { checkCommands, checkSetup } from './command-problems.ts'
import { checkFeedOptions } from './feeds/option-problems.ts'
import { checkRecords, checkSurroundings } from './feeds/problems.ts'
import { TopicSchemas } from '../hosting/registry/topic-schemas.ts'
import { checkVariantOptions } from './feeds/variant-options.ts'
import { checkRequests } from '../hosting/requests/problems.ts'
import { STORE_NAMES, STORES, storesOf } from './stores.ts'
import { checkEntities } from './input/entity-problems.ts'
import { checkOwnDatabases } from './own-databases.ts'
import { checkPlaceholders } from './placeholder-problems.ts'
import { checkSinks } from './sink-problems.ts'
import { checkApi } from '../hosting/api/problems.ts'
import { resolveService, usesDefaultCheck } from './resolve-service.ts'
import { ALWAYS_MEASURED, USUAL_DAMAGE } from '../../../checkers/exemptions.ts'
import { checkFailureResponses } from './failure-responses.ts'
import { checkOperationOptions } from '../hosting/operations/definition.ts'
import { type Refuse, checkShape, refuserFor } from '../../definition/refusal.ts'
import { ENTRY_HINT, FEEDS_EXAMPLE, REQUESTS_EXAMPLE, serviceSchema } from '../../definition/service-schema.ts'

/** Names that other machines of a trial have. */
const TAKEN = /^(?:localhost|postgres|drain|(?:broker|controller|client)-\d+)$/

const FROM_FOLDER = 'the path begins at the folder of the config file'

/** @returns the options themselves, if they fit the schema @throws TrialError('config') */
export function checkedOptions(options: ServiceOptions): ServiceOptions {
  checkName(options.name)
  checkShape(serviceSchema, options, refuserFor('service', options.name))
  return options
}

/**
 * The definition must have passed `checkedOptions`.
 * @param folder the folder of the file with the definition
 * @returns the definition's schemas, which validation has to read anyway
 * @throws TrialError('config')
 */
export function checkServiceDefinition(definition: ServiceDefinition, folder: string): TopicSchemas {
  const { name, services = {}, feeds, writes = [], standIns = {} } = definition
  const refuse = refuserFor('service', name)
  checkProgram(definition, folder, '', refuse)
  for (const [host, program] of Object.entries(services)) checkOther(host, program, { name, folder, refuse })
  checkCommands(definition, refuse)
  checkSetup(definition, refuse)
  checkRequests(definition, refuse)
  checkApi(definition, refuse)
  // The topics of a command are learned from a run without faults.
  const needsTopics = definition.command === undefined
  const hasCalls = (definition.api ?? definition.generator ?? definition.checkers) !== undefined
  if (needsTopics && !hasCalls && ![feeds, definition.requests, definition.entities].some(one => one?.length))
    refuse(
      'has no feeds and no requests',
      `name the topics that it reads: ${FEEDS_EXAMPLE}, or the HTTP requests that it ` +
        `takes: ${REQUESTS_EXAMPLE}; \`trial init\` finds both`,
    )
  // A topic may be both fed and written.
  const onlyFed = feeds.filter(fed => !writes.some(written => written.name === fed.name))
  checkTopics(feeds, refuse, index => `feeds[${index}]`)
  checkTopics([...writes, ...onlyFed], refuse, index => `writes[${index}]`)
  checkOperationOptions(definition, refuse)
  for (const [module, path] of Object.entries(standIns))
    if (!existsSync(resolve(folder, path))) refuse(`has a stub for ${module} that does not exist: ${path}`, FROM_FOLDER)
  checkPostgres(definition, refuse)
  checkOwnDatabases(definition, refuse)
  checkStores(definition, refuse)
  checkVerdictOptions(definition, refuse)
  checkSinks(definition, refuse)
  checkFailureResponses(definition, refuse)
  checkSurroundings(definition, folder, refuse)
  const schemas = new TopicSchemas(definition, folder)
  for (const topic of feeds) checkRecords(topic, definition, schemas, refuse)
  checkFeedOptions(definition, refuse)
  checkVariantOptions(definition, refuse)
  checkEntities({ definition: resolveService(definition), schemas, folder }, refuse)
  return schemas
}

function checkVerdictOptions(definition: ServiceDefinition, refuse: Refuse): void {
  const { check, defaultCheck = true } = definition
  const limit = Object.keys(definition.limits ?? {}).find(
    name => name in USUAL_DAMAGE && !ALWAYS_MEASURED.includes(name),
  )
  if (limit !== undefined && !usesDefaultCheck(definition))
    refuse(`has \`limits.${limit}\`, which only the default check measures`, 'remove it, or switch that check on')
  if (!defaultCheck && (check ?? definition.api ?? definition.generator) === undefined)
    refuse('has `defaultCheck: false` and no `check`', 'write a `check`, or nothing would be checked')
}

function checkStores(definition: ServiceDefinition, refuse: Refuse): void {
  const stores = storesOf(definition)
  const programs = { ...definition.services, [definition.name]: definition }
  for (const store of STORE_NAMES) {
    const isNamed = ({ env = {}, ports = {} }: ProgramDefinition): boolean =>
      Object.values(env).includes(`{${store}}`) || Object.values(ports).includes(store)
    if (!stores.includes(store) && Object.values(programs).some(isNamed))
      refuse(`names ${store} in \`env\` or \`ports\`, but has no ${STORES[store].title}`, `add \`${store}: true\``)
  }
  for (const store of stores)
    if (store in programs) refuse(`has both \`${store}\` and a program of that name`, 'give the program another name')
}

function checkOther(
  host: string,
  program: ProgramDefinition,
  { name, folder, refuse }: { readonly name: string; readonly folder: string; readonly refuse: Refuse },
): void {
  if (!/^[a-z][a-z0-9.-]*$/.test(host) || TAKEN.test(host) || host === name)
    refuse(
      `has another service with the host name ${shown(host)}, ${host === name ? 'which is its own' : 'which cannot be used'}`,
      'use lower-case letters, digits, dots and dashes; localhost, postgres and broker-1 are taken',
    )
  checkProgram(program, folder, ` in services.${host}`, refuse)
}

function checkProgram(program: ProgramDefinition, folder: string, place: string, refuse: Refuse): void {
  const { entry, command, cwd = '.', envFile = [] } = program
  if (command === undefined) {
    if (entry === undefined) refuse(`has no entry${place}`, ENTRY_HINT)
    if (!existsSync(resolve(folder, entry)))
      refuse(
        `has an entry that does not exist${place}: ${entry}`,
        `${FROM_FOLDER}; a program that must be built needs its build first`,
      )
  }
  checkPlaceholders(program, place, refuse)
  if (!existsSync(resolve(folder, cwd)))
    refuse(`has cwd: ${shown(cwd)}${place}`, `a folder that exists; ${FROM_FOLDER}`)
  for (const file of [envFile].flat())
    if (statSync(resolve(folder, file), { throwIfNoEntry: false })?.isFile() !== true)
      refuse(
        `has an envFile that does not exist or is no regular file${place}: ${file}`,
        `${FROM_FOLDER}; if the project has an example of it, copy that`,
      )
}

function checkPostgres({ postgres = true, command }: ServiceDefinition, refuse: Refuse): void {
  if (postgres === true) return
  const { server, extensions = [] } = postgres
  if (server !== undefined && command === undefined)
    refuse('has `server` in `postgres`, but no `command`', 'leave out `server`: a simulated trial runs on PGlite')
  // A real server has whatever is installed.
  const missing = server === undefined ? extensions.find(name => !EXTENSIONS.includes(name)) : undefined
  if (missing !== undefined) refuse(`has extensions with ${shown(missing)}`, `a list of: ${EXTENSIONS.join(', ')}`)
}
