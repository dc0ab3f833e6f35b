/** Installs one version of a client library, and builds programs that use it. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { ServiceOptions } from '../../../src/index.ts'
import { COMPILER_PACKAGES, CONFLUENT } from '../../../src/service/hosting/node/librdkafka/module/installed.ts'
import { SHELL_ENV } from '../../setup/environment.ts'

interface Toolchain {
  install(folder: string, library: string, version: string): Promise<unknown>
  /** @param folder lies in the folder of `install`, and has the program as `main` with its extension */
  build(folder: string): Promise<Pick<ServiceOptions, 'entry' | 'command'>>
}

/** The programs run for seconds, so optimizing them would cost more than it saves. */
const JVM_FLAGS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']
const GO_FLAGS = ['-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w']

const run = (cwd: string, program: string, ...args: string[]) =>
  promisify(execFile)(program, args, { cwd, env: { MAVEN_OPTS: JVM_FLAGS.join(' '), ...SHELL_ENV, CGO_ENABLED: '0' } })

function coordinates(name: string): string {
  const [group, artifact, version] = name.split(':')
  return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`
}

/** By the extension of the program. */
export const TOOLCHAINS: Readonly<Record<string, Toolchain>> = {
  '.js': {
    install(folder, library, version) {
      writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }')
      const packages = [
        `${library}@${version}`,
        ...([CONFLUENT, 'node-rdkafka'].includes(library) ? COMPILER_PACKAGES : []),
      ]
      return run(folder, 'npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', ...packages)
    },
    build: async folder => ({ entry: join(folder, 'main.js') }),
  },
  '.py': {
    async install(folder, library, version) {
      await run(folder, 'python3', '-m', 'venv', 'venv')
      await run(folder, 'venv/bin/pip', 'install', '--quiet', `${library}==${version}`)
    },
    build: async () => ({ command: ['../venv/bin/python', 'main.py'] }),
  },
  '.go': {
    install(folder, library, version) {
      writeFileSync(join(folder, 'go.mod'), 'module shipping\n\ngo 1.19\n')
      return run(folder, 'go', 'get', `${library}@v${version}`)
    },
    async build(folder) {
      await run(folder, 'go', 'build', ...GO_FLAGS, 'main.go')
      return { command: ['./main'] }
    },
  },
  '.java': {
    install(folder, library, version) {
      const dependencies = ['org.slf4j:slf4j-simple:2.0.17', `${library}:${version}`]
      const pom = `<project><modelVersion>4.0.0</modelVersion>${coordinates('example:shipping:1')}<dependencies>
        ${dependencies.map(name => `<dependency>${coordinates(name)}</dependency>`).join('')}</dependencies></project>`
      writeFileSync(join(folder, 'pom.xml'), pom)
      return run(folder, 'mvn', '--batch-mode', '--quiet', 'dependency:copy-dependencies', '-DoutputDirectory=lib')
    },
    async build(folder) {
      await run(folder, 'javac', ...JVM_FLAGS.map(flag => `-J${flag}`), '-cp', '../lib/*', 'main.java')
      const logging = '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'
      return { command: ['java', ...JVM_FLAGS, logging, '-cp', '.:../lib/*', 'Main'] }
    },
  },
}
