/** Writes a first config file for the service that a project holds, and says what it assumes. */
import { posix, relative, sep } from 'node:path'
import { WORKLOADS } from '../../../workloads/index.ts'
import { draftConfig } from './draft-config.ts'
import { openProject, placeText, readJson } from './project.ts'
import { environmentOf } from './service-environment.ts'
import { CLIENTS, type FoundService, findServices } from './survey.ts'
import { assumptionsOf, doubtsOf } from './tell-assumptions.ts'

export interface ServiceConfig {
  readonly text: string
  /** Lines for people: what was assumed, and from what. */
  readonly assumptions: readonly string[]
  readonly doubts: readonly string[]
}

/** Says why there is no config file for the services of a project that uses Kafka; undefined if none does. */
export function whyNoService(folder: string): string | undefined {
  const project = openProject(folder)
  const [service] = findServices(project)
  if (service === undefined) {
    const installed = Object.keys((readJson(project, 'package.json')?.['dependencies'] ?? {}) as object)
    const client = installed.find(name => Object.hasOwn(CLIENTS, name) && name !== '@nestjs/microservices')
    return (
      client &&
      `the project has ${client}, but no program was found that loads it: name yours in \`entry\` of \`defineService\``
    )
  }
  const { entry, client, traffic } = service
  const places = traffic.unknown.map(placeText).join(', ')
  const why = places === '' ? 'reads no topic' : `reads topics that are only known when it runs (${places})`
  return `${entry.file} uses ${client.name}, but ${why}: name them in \`feeds\` of \`defineService\` to test it as it is`
}

/**
 * @param folder of the project
 * @param configFolder where the config file will be
 * @returns undefined if no program of the project reads a topic
 */
export function serviceConfig(folder: string, configFolder: string): ServiceConfig | undefined {
  const [service, ...others] = findServices(openProject(folder))
  if (service === undefined || service.traffic.reads.length === 0) return undefined
  const environment = environmentOf(service)
  const root = relative(configFolder, folder).replaceAll(sep, '/')
  return {
    text: draftConfig(service, environment, { name: nameOf(service), root: root === '' ? './' : `${root}/` }),
    assumptions: assumptionsOf(service, environment),
    doubts: doubtsOf(service, others),
  }
}

/** A name for `trial run`, in the form that workloads have, and unlike those that ship. */
export function nameOf({ name, entry }: Pick<FoundService, 'name' | 'entry'>): string {
  const plain = posix
    .basename(name === '' ? entry.file : name)
    .replace(/\.\w+$/, '')
    .replace(/([a-z\d])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^[^a-z]+|-+$/g, '')
  const own = plain === '' ? 'service' : plain
  return WORKLOADS.some(workload => workload.name === own) ? `${own}-service` : own
}
