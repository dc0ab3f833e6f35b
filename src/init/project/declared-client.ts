/** Finds a Kafka client among the dependencies of a project. Dependencies for development do not count. */
import { join, posix, relative, sep } from 'node:path'
import { repositoryOf } from '../../service/hosting/project-files.ts'
import { folderOf } from '../command/found-command.ts'
import { GO_CLIENT, NODE_CLIENT, PYTHON_CLIENT } from './kafka-clients.ts'
import { goModuleIn } from '../parsers/go-module.ts'
import { JVM_BUILD_FILES, jvmBuildOf } from '../parsers/jvm-builds.ts'
import { PYTHON_MANIFEST, pythonPackageOf } from '../parsers/python-packages.ts'
import { isBelow, openProject, type Project, readJson } from './project.ts'

/** Returns the path from `folder` to a manifest with a Kafka client, which lies in it, below it or above it. */
export function declaredClient(folder: string): string | undefined {
  const repository = repositoryOf(folder)
  const here = relative(repository, folder).replaceAll(sep, '/')
  const project = openProject(repository, here)
  // A clone of this package has clients only in its examples, and the built-in workloads are its own code.
  if (readJson(project, posix.join(here, 'package.json'))?.['name'] === 'kafka-trial') return undefined
  const manifest = project.files.find(
    file => (isBelow(here, file) || isBelow(folderOf(file), here)) && hasClient(project, file),
  )
  return manifest && relative(folder, join(repository, manifest))
}

function hasClient(project: Project, file: string): boolean {
  const name = posix.basename(file)
  if (name === 'package.json')
    return Object.keys(readJson(project, file)?.['dependencies'] ?? {}).some(one => NODE_CLIENT.test(one))
  if (name === 'go.mod')
    return goModuleIn(project.text(file) ?? '').requires.some(one => !one.isIndirect && GO_CLIENT.test(one.path))
  if (JVM_BUILD_FILES.includes(name)) return jvmBuildOf(project, file).uses.some(one => one.includes('kafka'))
  return PYTHON_MANIFEST.test(file) && pythonPackageOf(project, file).dependencies.some(one => PYTHON_CLIENT.test(one))
}
