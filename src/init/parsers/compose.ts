/** Reads the services in a project's Docker Compose files for `trial init`. Their paths are relative to the project. */
import { posix } from 'node:path'
import { ComposeProject, type ComposeService } from '../../formats/compose-services.ts'
import type { VariableLookup } from '../../formats/interpolation.ts'
import { errorAt, type FilePlace } from '../../formats/places.ts'
import { withPlainLines } from '../../formats/read-text.ts'
import { parseYamlNodes } from '../../formats/yaml-nodes.ts'
import { isBelow, type Project } from '../project/project.ts'
import { unlessRefused } from './refused.ts'

export const isComposeFile = (file: string): boolean => /(?:^|\/)(?:docker-)?compose[\w.-]*\.ya?ml$/.test(file)

/** Returns the file, followed by the override file that `docker compose` would load on top of it, if any. */
export const withOverride = (project: Project, file: string): readonly string[] => [
  file,
  ...['yaml', 'yml']
    .map(ending => `${file.slice(0, -posix.extname(file).length)}.override.${ending}`)
    .filter(other => project.files.includes(other))
    .slice(0, 1),
]

/**
 * @param files the files as they would follow `-f`: a later file overrides an earlier file
 * @param shell variables that take precedence over `.env`. The environment of this process does not count, because the
 * written config must work in every shell.
 * @throws TrialError('input') with file and line, if Compose would refuse the files
 */
export function composeServicesOf(
  project: Project,
  files: readonly string[],
  shell: VariableLookup = () => undefined,
): readonly ComposeService[] {
  const read = (file: string, namedAt?: FilePlace): string => {
    const text = project.text(file)
    if (text === undefined) throw errorAt(namedAt ?? { file }, `${file} cannot be read`, 'check the path')
    return withPlainLines(text)
  }
  const compose = new ComposeProject({ shell, read, exists: file => project.text(file) !== undefined, isLenient: true })
  for (const file of files) for (const document of parseYamlNodes(file, read(file))) compose.add(document)
  return compose.services()
}

/** Returns a warning for each compose file in, below or above the folder that `trial init` cannot use. */
export function composeWarnings(project: Project, folder: string): readonly string[] {
  const lines = new Set<string>()
  for (const file of project.files.filter(isComposeFile)) {
    const home = posix.dirname(file)
    if (home === '.' || isBelow(folder, file) || isBelow(home, folder))
      unlessRefused(
        () => composeServicesOf(project, [file]),
        ({ message }) => lines.add(`${file} is not used. ${message}`),
      )
  }
  return [...lines]
}
