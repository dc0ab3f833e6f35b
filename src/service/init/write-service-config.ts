/** Writes a first config file for the service that a project holds. */
import { posix, relative, sep } from 'node:path'
import { WORKLOADS } from '../../../workloads/index.ts'
import { draftConfig } from './draft-config.ts'
import { openProject } from './project.ts'
import { environmentOf } from './service-environment.ts'
import { type FoundService, findServices, presumedService } from './survey.ts'

/** @returns the most likely service first; empty for a project without a Kafka client */
export function servicesIn(folder: string): readonly FoundService[] {
  const project = openProject(folder)
  const found = findServices(project)
  const presumed = found.length === 0 ? presumedService(project) : undefined
  return presumed === undefined ? found : [presumed]
}

/**
 * @param folder of the project
 * @param configFolder where the config file will be
 */
export function serviceConfig(service: FoundService, folder: string, configFolder: string): string {
  const root = relative(configFolder, folder).replaceAll(sep, '/')
  return draftConfig(service, environmentOf(service), { name: nameOf(service), root: root === '' ? './' : `${root}/` })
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
