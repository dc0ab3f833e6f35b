/** The clients that `npm run test:e2e -- clients` tries, and how each is installed in a folder of its own. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const HERE = fileURLToPath(new URL('.', import.meta.url))

/** `needs`: programs of the machine. `install` and `command` get the folder of the client. */
const LANGUAGES = {
  JavaScript: {
    needs: ['npm'],
    install: () => [['npm', 'ci', '--ignore-scripts', '--silent']],
    command: folder => ['node', `${folder}/client.mjs`],
  },
  Python: {
    needs: ['python3'],
    install: folder => [
      ['python3', '-m', 'venv', '.venv'],
      [`${folder}/.venv/bin/pip`, 'install', '--quiet', '-r', 'requirements.txt'],
    ],
    command: folder => [`${folder}/.venv/bin/python`, `${folder}/client.py`],
  },
  Go: {
    needs: ['go'],
    install: () => [['go', 'build', '-o', 'build/client', '.']],
    command: folder => [`${folder}/build/client`],
  },
  Java: {
    needs: ['javac', 'mvn'],
    install: () => [['mvn', '--quiet', '--batch-mode', 'compile', 'dependency:copy-dependencies']],
    command: folder => ['java', '-cp', `${folder}/target/classes:${folder}/target/dependency/*`, 'Client'],
  },
  C: {
    needs: ['kcat'],
    install: () => [],
    command: folder => ['node', `${folder}/client.mjs`],
  },
}

/** Name, which is that of its folder, language, and where its version stands. */
const TABLE = [
  ['kafkajs', 'JavaScript', 'package.json', /"kafkajs": "(.+)"/],
  ['platformatic-kafka', 'JavaScript', 'package.json', /"@platformatic\/kafka": "(.+)"/],
  ['confluent-kafka', 'Python', 'requirements.txt', /==(.+)/],
  ['kafka-python', 'Python', 'requirements.txt', /==(.+)/],
  ['franz-go', 'Go', 'go.mod', /twmb\/franz-go v(\S+)/],
  ['sarama', 'Go', 'go.mod', /IBM\/sarama v(\S+)/],
  ['java', 'Java', 'pom.xml', /kafka-clients<\/artifactId>\s*<version>(.+)</],
  ['kcat', 'C', undefined, /Version (\S+) .*librdkafka (\S+)/],
]

/**
 * A group that these clients join again continues after the last transaction. The others do not wait for the markers of
 * a transaction that was committed just now, and may copy its records once more.
 */
const EXACTLY_ONCE = ['confluent-kafka', 'kafka-python', 'franz-go', 'java']

export const CLIENTS = TABLE.map(([name, language, manifest, version]) => {
  const folder = join(HERE, name)
  return {
    name,
    language,
    isExactlyOnce: EXACTLY_ONCE.includes(name),
    command: LANGUAGES[language].command(folder),
    /** The first program that this machine lacks. */
    get lacks() {
      return LANGUAGES[language].needs.find(program => spawnSync('which', [program]).status !== 0)
    },
    get version() {
      const text =
        manifest === undefined
          ? spawnSync(name, ['-V'], { encoding: 'utf8' }).stdout
          : readFileSync(join(folder, manifest), 'utf8')
      return version.exec(text).slice(1).join(', librdkafka ')
    },
    install: () => install(folder, LANGUAGES[language].install(folder)),
  }
})

/** Once for each state of the folder's own files. */
function install(folder, commands) {
  const hash = createHash('sha256')
  const files = readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter(file => file.isFile() && !/[\\/](node_modules|target|build|\.venv)([\\/]|$)/.test(file.parentPath))
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter(file => !file.endsWith('.installed'))
  for (const file of files.toSorted()) hash.update(readFileSync(file))
  const state = hash.digest('hex')
  const stamp = join(folder, '.installed')
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === state) return
  for (const [program, ...args] of commands) execFileSync(program, args, { cwd: folder, stdio: ['ignore', 2, 2] })
  writeFileSync(stamp, state)
}
