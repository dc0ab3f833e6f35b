/**
 * Makes the steps of a GitHub Actions workflow that install the toolchain of a service with a `command`, and build it.
 */
import { posix } from 'node:path'
import { type Checkout, exists, type FoundCommand, upFrom } from '../command/found-command.ts'
import { javaVersionOf } from '../parsers/jvm-builds.ts'
import { runIn, type WorkflowStep } from './workflow-step.ts'
import { shellWord } from '../../base/text/shell-word.ts'

/** @param executable the first word of the definition's `command`, which the build must produce */
export function buildSteps(checkout: Checkout, program: FoundCommand, executable: string): readonly WorkflowStep[] {
  const { language, project, folder, build } = program
  const versionOf = (name: string, otherwise: string) => {
    const file = upFrom(folder)
      .map(at => posix.join(at, `.${name}-version`))
      .find(path => exists(checkout, path))
    return file === undefined ? { [`${name}-version`]: otherwise } : { [`${name}-version-file`]: file }
  }
  const built = runIn(build.folder, build.command)
  switch (language) {
    case 'jvm': {
      const version = versionOf('java', javaVersionOf(project, upFrom(folder)) ?? '21')
      return [
        { uses: 'actions/setup-java@v5', with: { distribution: 'temurin', ...version, cache: build.tool } },
        built,
      ]
    }
    case 'go': {
      const files = {
        'go-version-file': posix.join(folder, 'go.mod'),
        'cache-dependency-path': posix.join(folder, 'go.sum'),
      }
      const command = build.command.replace(/-o \S+/, () => `-o ${shellWord(executable)}`)
      return [{ uses: 'actions/setup-go@v6', with: files }, executable.startsWith('.') ? runIn(folder, command) : built]
    }
    case 'python':
      return [
        { uses: 'actions/setup-python@v6', with: versionOf('python', '3.13') },
        ...(build.tool === 'pip' ? [] : [{ run: `python -m pip install ${build.tool}` }]),
        built,
        ...interpreterSteps(folder, executable),
      ]
    case 'node':
      return [built]
  }
}

/**
 * Makes the command find Python. Every build creates `.venv`, but the command may name another environment, or none.
 */
function interpreterSteps(folder: string, executable: string): readonly WorkflowStep[] {
  if (!executable.includes('/')) return [runIn(folder, 'echo "$PWD/.venv/bin" >> "$GITHUB_PATH"')]
  const environment = /^([^/].*)\/bin\/[^/]+$/.exec(posix.normalize(executable))?.[1] ?? '.venv'
  return environment === '.venv' ? [] : [runIn(folder, `ln -s "$PWD/.venv" ${shellWord(environment)}`)]
}
