/** The temporary folders in which pages are followed, and the environment of their commands. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { ROOT } from './markdown.ts'

const CLONE = 'kafka-trial'

/** These describe how this check was started, and would mislead npm and the reporters. */
const NOT_PASSED = [
  /^npm_(?:command|config_(?:(?:local_|global_)?prefix|loglevel)|execpath|lifecycle_|package_)/i,
  /^(?:INIT_CWD|GITHUB_|TRIAL_)/,
]

/** Whatever a page installs globally goes below `home`, and a page gets no program from this repository's packages. */
export function readerEnvironment(home: string, inherited: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const prefix = join(home, '.npm-global')
  const path = (inherited.PATH ?? '').split(delimiter).filter(folder => !folder.endsWith(join('node_modules', '.bin')))
  return {
    ...Object.fromEntries(Object.entries(inherited).filter(([name]) => !NOT_PASSED.some(one => one.test(name)))),
    npm_config_prefix: prefix,
    // Without a terminal, npx would fetch a missing program from the registry and run it, without asking.
    npm_config_yes: 'false',
    PATH: [join(prefix, 'bin'), ...path].join(delimiter),
    PIP_REQUIRE_VIRTUALENV: 'true',
    BROWSER: 'true',
  }
}

const git = (cwd: string, ...args: string[]): string => execFileSync('git', args, { cwd, encoding: 'utf8' })

export class Workspace {
  private readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'kafka-trial-docs-')))
  /** Holds the clone, and beside it whatever the current page makes. */
  readonly home = join(this.root, 'home')
  readonly clone = join(this.home, CLONE)
  readonly env = readerEnvironment(this.home, process.env)

  /** Copies the working tree, with its uncommitted changes. */
  makeClone(): void {
    const files = git(ROOT, 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0').slice(0, -1)
    for (const file of files.filter(one => existsSync(join(ROOT, one))))
      cpSync(join(ROOT, file), join(this.clone, file))
    git(this.clone, 'init', '--quiet')
    git(this.clone, 'add', '--all')
  }

  /** Takes the place of `npm ci`. */
  borrowBuild(): void {
    symlinkSync(join(ROOT, 'node_modules'), join(this.clone, 'node_modules'))
    cpSync(join(ROOT, 'dist'), join(this.clone, 'dist'), { recursive: true })
  }

  /** Removes all that earlier pages made or installed. */
  reset(): void {
    for (const name of readdirSync(this.home).filter(one => one !== CLONE))
      rmSync(join(this.home, name), { recursive: true, force: true })
    git(this.clone, 'checkout', '--quiet', '--', '.')
    git(this.clone, 'clean', '-dfqx', '--exclude=/node_modules', '--exclude=/dist')
    // npx fails if the folders of the prefix are missing.
    mkdirSync(join(this.env.npm_config_prefix!, 'lib'), { recursive: true })
  }

  /** Gives a project that has only the packed package, which is installed once and then copied for each page. */
  newProject(run: (command: string, folder: string) => void): string {
    // Beside the clone, as in the README.
    const project = join(this.home, 'project')
    const installed = join(this.root, 'installed')
    const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true, verbatimSymlinks: true })
    if (existsSync(installed)) copy(installed, project)
    else {
      mkdirSync(project)
      run('npm init --yes', project)
      run(`npm install --save-dev "$(npm pack --silent ../${CLONE})"`, project)
      copy(project, installed)
    }
    return project
  }

  /** The files of the clone that git would show as changed. */
  changes(): string {
    return git(this.clone, 'ls-files', '--modified', '--others', '--exclude-standard')
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true })
  }
}
