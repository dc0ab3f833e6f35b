/**
 * Builds the network report of a sweep of real processes. It tells the user which connections were refused and which
 * databases were not used, and what to add to the definition to change that.
 */
import type { NetworkKind, NetworkReport, RefusedConnection, RefusedUser } from '../../../../plan/sweep/sweep.ts'
import { masked } from '../../../../base/secrets/secrets.ts'
import type { ServiceDefinition } from '../../../definition/definition.ts'
import { addressText, passThroughOf, writableOf } from '../../../definition/isolation.ts'
import { OTHER_PROTOCOLS } from '../../routes.ts'
import type { Connections } from '../contract.ts'
import { DATABASE_NAMES, type DatabaseName, DATABASES } from '../../../../config/databases.ts'

export function networkReport(
  kind: NetworkKind,
  runs: readonly Connections[],
  definition: ServiceDefinition,
): NetworkReport {
  const refused = new Map(runs.flatMap(run => run.refused).map(one => [`${one.host}:${one.port}`, one]))
  const unusedDatabases = DATABASE_NAMES.filter(
    name => definition[name] !== undefined && runs.length > 0 && !runs.some(({ used }) => used.has(name)),
  )
  const refusedUsers = [...new Set(runs.flatMap(run => run.refusedUsers))]
  return {
    kind,
    refused: masked([...refused.values()]),
    unusedDatabases,
    ...(refusedUsers.length > 0 && { refusedUsers }),
  }
}

export function networkWarnings(report: NetworkReport, definition: ServiceDefinition): readonly string[] {
  const elsewhere = report.kind === 'isolated' ? '' : '; the service may have used a real one instead'
  return [
    ...passThroughOf(definition).map(
      address => `side effects at the real server ${addressText(address)} were not checked`,
    ),
    ...writableOf(definition).map(path => `changes to the real files at ${path} were not checked`),
    ...report.refused.map(connection => refusalText(connection, definition)),
    ...(report.refusedUsers ?? []).map(refusedUserText),
    ...report.unusedDatabases.map(
      name =>
        `the definition has \`${name}\`, but no process connected to the trial's ` +
        `${DATABASES[name as DatabaseName].title}${elsewhere}`,
    ),
  ]
}

const refusedUserText = (user: RefusedUser): string =>
  user === 'unknown'
    ? 'a database of the trial ignored a client that closed its connection before its user could be checked. ' +
      'If that was the service, let it wait for the response, or isolate it'
    : `a database of the trial refused a connection of user id ${user}. ` +
      'If that was the service, as in a container, run it under your own user id'

function refusalText({ host, port, protocol }: RefusedConnection, definition: ServiceDefinition): string {
  const address = `${host}:${port ?? 'PORT'}`
  const list = [...passThroughOf(definition).map(addressText), address].map(text => `'${text}'`).join(', ')
  const toReal = `To let it through to the real server, set \`isolate: { passThrough: [${list}] }\``
  if (port === undefined)
    return `a process looked up ${host}, but reached no port there. List its port in \`ports\`. ${toReal}`
  const refused = `a connection to ${address} was refused`
  if (protocol !== undefined) {
    const isMissing = protocol !== 'kafka' && definition[protocol as DatabaseName] === undefined
    const line = isMissing ? `${protocol}: true` : `ports: { ${port}: '${protocol}' }, instances: 1`
    return `${refused}. To lead it to the trial, add \`${line}\`. ${toReal}`
  }
  const other = OTHER_PROTOCOLS.get(port)
  if (other !== undefined) return `${refused}, because a trial has no ${other}. ${toReal}`
  // At other hosts, every supported protocol except MySQL's would have been detected from its first bytes.
  const likely = host === 'localhost' ? 'http' : 'mysql'
  return `${refused}. If the trial has such a server, name it, as in \`ports: { ${port}: '${likely}' }\`. ${toReal}`
}
