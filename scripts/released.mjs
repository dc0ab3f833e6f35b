/**
 * `npm run build:releases`: builds the released commits below `.released`, to compare results with them, and prints the
 * path of the command line of the first. With a commit, it builds and prints only that release:
 *
 *   node "$(npm run --silent build:releases)" replay TOKEN
 *   node "$(npm run --silent build:releases -- 06176e3)" replay TOKEN
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
/** Oldest first. The first is built in `.released` itself, where `npm run bench:detection` looks for it. */
const RELEASES = [
  { name: '8fd9719', commit: '8fd9719145168061083a981910b7a8d8027da6d7', folder: join(ROOT, '.released') },
  {
    name: '06176e3',
    commit: '06176e3d8fbe1a88ee0d654264da6358e2d49e1d',
    folder: join(ROOT, '.released/.later/06176e3'),
  },
  {
    name: 'f946f5e9',
    commit: 'f946f5e944bb0064a26238d52c6b04e42e19b567',
    folder: join(ROOT, '.released/.later/f946f5e9'),
  },
  {
    name: 'ccbae3c2',
    commit: 'ccbae3c280a3a140449615b49065581462b11194',
    folder: join(ROOT, '.released/.later/ccbae3c2'),
  },
  {
    name: 'efab4926',
    commit: 'efab492656e62116a4892b4138d8597a9a58eb4d',
    folder: join(ROOT, '.released/.later/efab4926'),
  },
  {
    name: '80e967c2',
    commit: '80e967c29be8870f627c881774ab9b9bd68ecd09',
    folder: join(ROOT, '.released/.later/80e967c2'),
  },
  {
    name: 'c31f6158',
    commit: 'c31f6158221aaecdaadbb94cd6a31c58328fdca3',
    folder: join(ROOT, '.released/.later/c31f6158'),
  },
  {
    name: '701697b0',
    commit: '701697b0146247f21c6271a59f002bc476337949',
    folder: join(ROOT, '.released/.later/701697b0'),
  },
  {
    name: '1fadaabb',
    commit: '1fadaabbcb17fa9eae2c3f479ce4e8dc681ba631',
    folder: join(ROOT, '.released/.later/1fadaabb'),
  },
  {
    name: '1bec3ac63',
    commit: '1bec3ac634f6600708383987290d9d0d88c51aa4',
    folder: join(ROOT, '.released/.later/1bec3ac63'),
  },
  {
    name: '0e0e61156',
    commit: '0e0e61156a5cc50290ad343023d3c8d4549d843c',
    folder: join(ROOT, '.released/.later/0e0e61156'),
  },
]

const mainOf = ({ folder }) => join(folder, 'dist/src/cli/main.js')
/** Written last, so that an interrupted build starts again. */
const stampOf = ({ folder }) => join(folder, '.commit')
const isBuilt = release =>
  existsSync(mainOf(release)) &&
  existsSync(stampOf(release)) &&
  readFileSync(stampOf(release), 'utf8') === release.commit

function isInClone({ commit }) {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT, stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

function build(release) {
  const { commit, folder } = release
  // git extracts the commit through an index of its own and leaves that of the clone alone.
  const env = { ...process.env, GIT_INDEX_FILE: join(folder, '.index') }
  // Keeps standard output free for the path that this script prints.
  const run = (cwd, command, ...args) =>
    execFileSync(command, args, {
      cwd,
      env,
      stdio: ['ignore', 2, 'inherit'],
      shell: command === 'npm' && process.platform === 'win32',
    })
  mkdirSync(folder, { recursive: true })
  for (const name of readdirSync(folder)) if (name !== '.later') rmSync(join(folder, name), { recursive: true })
  run(ROOT, 'git', 'read-tree', commit)
  run(ROOT, 'git', 'checkout-index', '--all', `--prefix=${folder}/`)
  run(folder, 'npm', 'ci')
  run(folder, 'npm', 'run', '--silent', 'build')
  writeFileSync(stampOf(release), commit)
}

function refuse(problem, hint) {
  console.error(`error: ${problem}\nhint: ${hint}`)
  process.exit(64)
}

const [named = ''] = process.argv.slice(2)
const wanted = RELEASES.filter(({ commit }) => commit.startsWith(named))
if (wanted.length === 0)
  refuse(`'${named}' is not a release`, `releases: ${RELEASES.map(({ name }) => name).join(', ')}`)
for (const release of wanted.filter(one => !isBuilt(one))) {
  if (!isInClone(release))
    refuse(
      `the released commit ${release.name} is not in this clone`,
      'a shallow clone gets it with `git fetch --unshallow`',
    )
  build(release)
}
console.log(mainOf(wanted[0]))
