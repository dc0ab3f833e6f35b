/**
 * Finds the file that a command line starts, such as `dist/main.js` in `NODE_ENV=production node dist/main.js`. `trial
 * init` reads package scripts and container files with it.
 */
import { commandsRunBy } from '../parsers/shell.ts'

export interface StartedFile {
  /** The path as the command has it. It may lack its extension, or name a compiled file. */
  readonly path: string
  readonly args: readonly string[]
  /** The modules that the command preloads, as with `--require`. */
  readonly preload?: readonly string[]
  /** Variables that the command sets. */
  readonly variables: Readonly<Record<string, string>>
}

/** Programs that run the file that is their first plain argument. */
const RUNNERS =
  /^(?:node|nodejs|tsx|ts-node|ts-node-dev|ts-node-esm|tsnd|nodemon|swc-node|esno|jiti|bun|babel-node|pm2(?:-runtime)?)$/
/** Options of those programs that take their value as a separate word. */
const WITH_VALUE =
  /^(?:-r|--require|--import|--loader|--experimental-loader|--env-file|--env-file-if-exists|-P|--project|--tsconfig|-w|--watch-path|-e|--ext|--ignore|--signal|--delay|-C|--conditions)$/
/** Programs that run the rest of their command line. */
const PREFIXES =
  /^(?:npx|cross-env|cross-env-shell|env|exec|dotenv|dotenvx|env-cmd|dumb-init|tini|yarn|pnpm|time|nice|wait-on|c8|nyc)$/
/** Limits how deeply scripts that call other scripts are followed. */
const MAX_DEPTH = 4
const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s
const FILE = /\.[cm]?[jt]sx?$/

/** @param scripts the scripts of `package.json`, which a command may call */
export function startedFile(
  line: string,
  scripts: Readonly<Record<string, string>> = {},
  depth = 0,
): StartedFile | undefined {
  // Only the last program goes on running: `npm run migrate && node dist/main.js`.
  for (const words of commandsRunBy(line).toReversed()) {
    const found = startedBy(words, scripts, depth)
    if (found !== undefined) return found
  }
  return undefined
}

/**
 * Splits a line into commands, and expands calls of scripts such as `npm run typeorm -- migration:run`. `init` tries
 * these commands as migrations. It therefore expands only one level, and neither `npm start` nor `npm test`, since
 * those lead to the service, its tests or its build.
 */
export function expandedCommands(
  line: string,
  scripts: Readonly<Record<string, string>>,
): readonly (readonly string[])[] {
  return commandsRunBy(line).flatMap(words => {
    const start = words.findIndex((_, at) => scriptNameOf(words.slice(at), scripts) !== undefined)
    if (start < 0) return [words]
    const script = scriptNameOf(words.slice(start), scripts)!
    const end = words.indexOf(script, start + 1)
    if (words[start] === 'npm' && !words.slice(start, end).includes('run')) return [words]
    const args = words.slice(end + 1).filter(word => word !== '--')
    return commandsRunBy(scripts[script]!).map((command, at, all) => [
      ...(at === 0 ? words.slice(0, start) : []),
      ...command,
      ...(at === all.length - 1 ? args : []),
    ])
  })
}

export function startedBy(
  given: readonly string[],
  scripts: Readonly<Record<string, string>> = {},
  depth = 0,
): StartedFile | undefined {
  const words = [...given]
  const variables: Record<string, string> = {}
  for (;;) {
    const assignment = ASSIGNMENT.exec(words[0] ?? '')
    if (assignment !== null) variables[assignment[1]!] = assignment[2]!
    else if (!PREFIXES.test(words[0] ?? '') || scriptNameOf(words, scripts)) break
    words.shift()
    // A wrapper's options are skipped, as in `dotenv -e .env -- node main.js`.
    if (assignment === null) words.splice(0, words.indexOf('--') + 1)
    while (assignment === null && words[0]?.startsWith('-') === true) words.shift()
  }
  const script = scriptNameOf(words, scripts)
  if (script !== undefined) {
    const inner = depth > MAX_DEPTH ? undefined : startedFile(scripts[script]!, scripts, depth + 1)
    return inner && { ...inner, variables: { ...inner.variables, ...variables } }
  }
  const program = words.shift()?.replace(/^.*\//, '') ?? ''
  if (program === 'nest' && words[0] === 'start') {
    const app = words[1]?.startsWith('-') === false ? `apps/${words[1]}/` : ''
    const file = words.includes('--entryFile') ? words[words.indexOf('--entryFile') + 1] : 'main'
    return { path: `dist/${app}${file}.js`, args: [], variables }
  }
  if (!RUNNERS.test(program) && !FILE.test(program)) return undefined
  if (FILE.test(program)) return { path: given.find(word => word.endsWith(program))!, args: words, variables }
  const inner = words.findIndex(word => word === '--exec' || word === '-x')
  if (inner !== -1) return startedFile(words.slice(inner + 1).join(' '), scripts, depth + 1)
  return { ...programIn(words), variables }
}

/** Returns the name of the script that a command such as `npm start` or `yarn worker` runs. */
function scriptNameOf(
  [program, ...words]: readonly string[],
  scripts: Readonly<Record<string, string>>,
): string | undefined {
  if (!/^(?:npm|yarn|pnpm|bun)$/.test(program ?? '')) return undefined
  const name = words.find(word => !word.startsWith('-') && word !== 'run' && word !== 'run-script')
  return name !== undefined && typeof scripts[name] === 'string' ? name : undefined
}

const COMPILERS = /^(?:ts-node|tsx|tsconfig-paths|jiti|@swc|@babel|esbuild|source-map)/
const AGENTS = /instrument|telemetry|trac(?:e|ing)|sentry|newrelic|(?<![a-z])(?:otel|apm)/

/** Compilers and monitoring agents are not preloaded: a trial runs TypeScript by itself, and needs no telemetry. */
const isPreloaded = (module: string): boolean => !COMPILERS.test(module) && !AGENTS.test(module)

function programIn(words: string[]): Omit<StartedFile, 'variables'> {
  const preload: string[] = []
  while (words.length > 0) {
    const word = words.shift()!
    const [, preloadFlag, attached] = /^(-r|--require|--import)(?:=(.*))?$/.exec(word) ?? []
    const value = attached ?? (WITH_VALUE.test(word) ? words.shift() : undefined)
    if (preloadFlag !== undefined && value !== undefined && isPreloaded(value)) preload.push(value)
    if (!word.startsWith('-') && !/^(?:watch|run|start)$/.test(word)) return { path: word, args: words, preload }
  }
  return { path: '.', args: [], preload }
}
