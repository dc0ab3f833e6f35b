/** Reads the dependencies and entry points from the manifests of a Python project, for `trial init`. */
import type { Project } from '../project/project.ts'
import { plainText, sourceOf } from './code/program-code.ts'
import { unlessRefused } from './refused.ts'
import { flattened } from '../../formats/settings-documents.ts'
import { tomlIn } from './settings-files.ts'

export interface PythonPackage {
  /** The dependencies as they are written, without those for development. */
  readonly dependencies: readonly string[]
  /** Entry points, such as `shop.worker:main`. */
  readonly scripts: readonly string[]
}

export const PYTHON_MANIFEST = /(?:^|\/)(?:requirements[\w.-]*\.txt|pyproject\.toml|Pipfile|setup\.py|manage\.py)$/

const DEPENDENCIES = ['project.dependencies', 'project.optional-dependencies', 'tool.poetry.dependencies', 'packages']
const SCRIPTS = ['project.scripts', 'tool.poetry.scripts']

/** Parses pip's format: a backslash continues a line, and a word that begins with `#` or `-` ends the requirement. */
const requirementsIn = (text: string): readonly string[] =>
  text
    .replaceAll('\\\n', '')
    .split('\n')
    .flatMap(line => {
      const words = line.split(/\s+/).filter(word => word !== '')
      const start = ['-e', '--editable'].includes(words[0] ?? '') ? 1 : 0
      const end = words.findIndex((word, at) => at >= start && '#-'.includes(word[0]!))
      return words.slice(start, end < 0 ? undefined : end).join(' ') || []
    })

/** @param file `pyproject.toml`, `Pipfile`, `setup.py` or a list of requirements */
export function pythonPackageOf(project: Project, file: string): PythonPackage {
  const text = plainText(project, file)
  if (file.endsWith('.txt')) return { dependencies: requirementsIn(text), scripts: [] }
  if (file.endsWith('.py')) {
    const strings = sourceOf(project, file).expressions.flatMap(one => (one.is === 'string' ? one.text : []))
    return { dependencies: strings, scripts: strings.flatMap(one => one.split('=')[1]?.trim() ?? []) }
  }
  // An invalid file is skipped, because the program starts without it if the packages are already installed.
  const pairs = flattened(unlessRefused(() => tomlIn(file, text)) ?? {})
  const below = (keys: readonly string[]) => pairs.filter(([key]) => keys.some(one => `${key}.`.startsWith(`${one}.`)))
  return {
    dependencies: below(DEPENDENCIES).map(pair => pair.join(' ')),
    scripts: below(SCRIPTS).map(([, value]) => value),
  }
}
