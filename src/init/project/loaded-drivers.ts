/**
 * Finds the database drivers that an ORM or a similar package loads for a Node.js service. `trial init` cannot see
 * these drivers among the service's imports.
 */
import { posix } from 'node:path'
import { upFrom } from '../command/found-command.ts'
import { readJson } from './project.ts'
import { dependenciesOf, type FoundService } from './survey.ts'

/** Returns the dependencies that the service's package or its workspace declares. */
export const declaredPackages = ({ sources: { project }, folder }: FoundService): readonly string[] =>
  [folder, ''].flatMap(one => dependenciesOf(project, one))

/** Returns the peer dependencies of an installed package, and tells for each whether it is optional. */
function peersOf({ sources: { project }, folder }: FoundService, name: string) {
  const manifest = upFrom(folder)
    .map(one => readJson(project, posix.join(one, 'node_modules', name, 'package.json')))
    .find(Boolean)
  const options: Readonly<Record<string, { optional?: boolean } | null>> = Object(manifest?.['peerDependenciesMeta'])
  const names = Object.keys({ ...Object(manifest?.['peerDependencies']), ...options })
  return names.map(peer => ({ peer, isOptional: options[peer]?.optional === true }))
}

/**
 * An ORM names the drivers that it can load as peer dependencies, and the service declares the driver that it uses.
 * @param files the files whose imports count
 */
export function loadedDrivers(service: FoundService, files: readonly string[]): readonly string[] {
  const declared = declaredPackages(service)
  const imports = files.flatMap(file => service.sources.importsOf(file))
  const used = new Set(declared.filter(name => imports.some(one => `${one}/`.startsWith(`${name}/`))))
  const loaded = new Set<string>()
  for (const name of used)
    for (const { peer, isOptional } of peersOf(service, name)) {
      loaded.add(peer)
      // An adapter such as @nestjs/typeorm requires its ORM.
      if (!isOptional) used.add(peer)
    }
  return declared.filter(name => loaded.has(name))
}
