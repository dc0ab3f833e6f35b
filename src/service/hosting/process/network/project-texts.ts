/**
 * Reads the configuration and source files of a user's project. Before a run without network isolation, they are
 * searched for real servers that the service could reach.
 */
import { basename, dirname, relative, resolve } from 'node:path'
import { isEnvFile, isExampleFile } from '../../../../base/secrets/env-file.ts'
import type { ProgramDefinition } from '../../../definition/definition.ts'
import { entriesOf, listFiles, readText, repositoryOf, SOURCE } from '../../project-files.ts'

export interface ProjectText {
  /** The path, relative to the folder of the definition. */
  readonly file: string
  readonly kind: 'env' | 'settings' | 'source'
  /** The content, in which lines with nothing but a comment are blanked. */
  readonly text: string
}

const SETTINGS = /\.(?:properties|ya?ml|toml|ini|cfg|conf|json)$/
/** Tests, and the files of other tools, do not decide where the service connects. */
const TESTS = /(?:^|\/)(?:tests?|__tests__|testdata)\/|[._](?:test|spec)\.\w+$/
const OF_OTHER_TOOLS = /^(?:(?:docker-)?compose\b|trial\.config\.|package\.json$|pom\.xml$)|-lock\.\w+$/
const IF_SKIPPED = 'it is not searched for real servers that the service could reach'
const COMMENT = /^[ \t]*(?:#|\/\/|\/?\*|;).*/gm

const kindOf = (path: string): ProjectText['kind'] | undefined =>
  SOURCE.test(path) ? 'source' : SETTINGS.test(path) ? 'settings' : isEnvFile(path) ? 'env' : undefined

/** @param folder where the config file is */
export function projectTexts(program: ProgramDefinition, folder: string): readonly ProjectText[] {
  const { command = [], env = {} } = program
  const cwd = resolve(folder, program.cwd ?? '.')
  const found = [...listFiles(cwd).filter(file => !TESTS.test(file)), ...envFilesAbove(cwd)].filter(
    file => !OF_OTHER_TOOLS.test(basename(file)) && !(isEnvFile(file) && isExampleFile(file)),
  )
  // The command and its variables may name further files, as in `--config=../shop.yml`.
  const named = [...command, ...Object.values(env)].flatMap(word => word.split(/[\s=:,]/))
  return [...new Set([...found, ...named].map(file => resolve(cwd, file)))].flatMap(path => {
    const kind = kindOf(path)
    const text = kind && readText(path, IF_SKIPPED)?.replace(/\r\n?/g, '\n').replace(COMMENT, '')
    return kind === undefined || text === undefined ? [] : { file: relative(folder, path), kind, text }
  })
}

/** Lists the env files in the parent folders, because python-dotenv and other libraries search those too. */
function envFilesAbove(cwd: string): readonly string[] {
  const files: string[] = []
  for (let folder = cwd, top = repositoryOf(cwd); folder !== top;) {
    folder = dirname(folder)
    for (const { name } of entriesOf(folder)) if (isEnvFile(name)) files.push(resolve(folder, name))
  }
  return files
}
