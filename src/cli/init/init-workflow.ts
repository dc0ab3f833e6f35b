/** `trial init --workflow`: the workflow for the services of the config file, and its place in the repository. */
import { join, relative, resolve, sep } from 'node:path'
import { openProject } from '../../init/project/project.ts'
import { workflowOf } from '../../init/workflow/workflow.ts'
import { PGLITE } from '../../service/databases/postgres/pglite/pglite-package.ts'
import { STORES, storesOf } from '../../service/definition/stores.ts'
import { clientsOfService } from '../../service/hosting/node/librdkafka/module/build-modules.ts'
import { listFiles, repositoryOf } from '../../service/hosting/project-files.ts'
import { commandOf } from '../../service/hosting/workload/command-workload.ts'
import { hasOwnPackage, loadConfig } from '../../trial/input/load-config.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'
import { hasCommand, isService } from '../../config/workload-kind.ts'

export const WORKFLOW = join('.github', 'workflows', 'kafka-trial.yml')

const way = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/')

/** @param isNamed true if `trial run` finds the config file only with `--config` */
export async function initWorkflow(file: string, isNamed: boolean) {
  const root = repositoryOf('.')
  const here = way(root, '.')
  const config = await loadConfig(file).catch(() => undefined)
  const all = (config?.workloads ?? []).filter(isService)
  const services = all.filter(hasCommand).map(commandOf)
  const commands = services.flatMap(({ folder, programs }) =>
    programs.map(({ name, definition: { command = [], cwd = '.' } }) => ({
      name,
      folder: way(root, resolve(folder, cwd)),
      executable: command[0] ?? '',
    })),
  )
  // The list of a project's sources leaves out the folders that builds write.
  const built = all.flatMap(({ serviceDefinition, userCode: { folder } }) => {
    const { entry } = serviceDefinition as ServiceDefinition
    return entry === undefined || listFiles(folder).includes(way(folder, resolve(folder, entry)))
      ? []
      : way(root, folder)
  })
  const usesPglite = [
    ...services.map(({ definition }) => definition.postgres),
    ...all.map(one => (one.serviceDefinition as ServiceDefinition).postgres),
  ].some(postgres => postgres === true || (postgres && postgres.server === undefined))
  const { text, missing } = workflowOf(
    { root, project: openProject(root, here) },
    {
      here,
      config: isNamed ? way('.', file) : undefined,
      commands,
      built,
      hasPackage: hasOwnPackage(file),
      packages: services.some(({ definition }) => definition.postgres) ? [PGLITE] : [],
      pglite: usesPglite ? PGLITE : undefined,
      usesLibrdkafka: all.some(service => clientsOfService(service).length > 0),
    },
  )
  for (const store of new Set(services.flatMap(({ definition }) => storesOf(definition))))
    missing.push(`add a step that installs the server of ${STORES[store].title}`)
  if (config === undefined)
    missing.push(`add the steps that build your service: ${file} does not load, so they are not known`)
  // GitHub reads workflows only at the top of a repository.
  return { path: relative('.', join(root, WORKFLOW)), text, missing }
}
