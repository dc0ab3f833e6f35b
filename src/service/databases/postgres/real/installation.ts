/** Finds the PostgreSQL that the user has installed. Only its programs are used, never a server that runs already. */
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isProgram, onPath } from '../../../../backend/processes/on-path.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { findProgram, type FoundProgram, type ServerProgram } from '../../stores/find-program.ts'
import { isPublic } from '../../stores/real-server.ts'

/** The name that `trial init` writes as `server`. It is the same on all machines. */
const POSTGRES_PROGRAM = 'postgres'
/** The harness needs `pg_current_snapshot`, which came with this version. */
const OLDEST_VERSION = 13

const PROGRAM: ServerProgram = {
  names: [POSTGRES_PROGRAM],
  install: 'apt install postgresql, brew install postgresql@17',
  versionIn: output => /\(PostgreSQL\) (\d[\w.]*)/.exec(output)?.[1]?.replace(/^/, 'PostgreSQL '),
}

/** Debian, Red Hat and Homebrew install each major version in a folder of its own, which is not on the PATH. */
const VERSIONED: readonly (readonly [parent: string, prefix: string])[] = [
  ['/usr/lib/postgresql', ''],
  ['/usr', 'pgsql-'],
  ['/opt/homebrew/opt', 'postgresql@'],
  ['/usr/local/opt', 'postgresql@'],
]

export interface Installation extends FoundProgram {
  readonly initdb: string
}

function newestInstalled(): string | undefined {
  const found = VERSIONED.filter(([parent]) => existsSync(parent)).flatMap(([parent, prefix]) =>
    readdirSync(parent)
      .filter(name => name.startsWith(prefix))
      .map(name => ({ major: Number(name.slice(prefix.length)), path: join(parent, name, 'bin', POSTGRES_PROGRAM) })),
  )
  return found.filter(({ major, path }) => major > 0 && isProgram(path)).sort((a, b) => b.major - a.major)[0]?.path
}

/**
 * Finds the programs for the definition's `server`, which is a name on the PATH or a path relative to `folder`. @throws
 * TrialError('config')
 */
export function findPostgres(server: string, folder: string): Installation {
  const versioned = server === POSTGRES_PROGRAM && onPath([server]) === undefined ? newestInstalled() : undefined
  const { path, version } = findProgram('postgres', PROGRAM, versioned ?? server, folder)
  const hint = `install a server (${PROGRAM.install}), or leave out \`server\` to use PGlite`
  if (Number.parseInt(version.split(' ')[1]!) < OLDEST_VERSION)
    throw new TrialError('config', `${path} is ${version}, but a trial needs version ${OLDEST_VERSION} or newer`, hint)
  const real = realpathSync(path)
  const initdb = join(dirname(real), 'initdb')
  if (!isProgram(initdb)) throw new TrialError('config', `there is no initdb beside ${real}`, hint)
  if (process.getuid?.() === 0 && !isPublic(real))
    throw new TrialError(
      'config',
      `PostgreSQL does not run as root, and other users cannot reach ${real}`,
      'install it in a folder that all users can read, or run the trial as another user',
    )
  return { path: real, version, initdb }
}

/** @returns the value for `postgres: { server }`, or undefined if no usable server is installed */
export function installedPostgres(): string | undefined {
  try {
    findPostgres(POSTGRES_PROGRAM, '.')
    return POSTGRES_PROGRAM
  } catch (error) {
    if (error instanceof TrialError) return undefined
    throw error
  }
}
