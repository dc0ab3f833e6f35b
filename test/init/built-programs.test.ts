/** Tests that `trial init` takes the start of a program from its build's output, and from the names in its code. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { zipSync } from 'fflate'
import { afterAll, expect, it } from 'vitest'
import { findCommands } from '../../src/init/command/find-commands.ts'
import { openProject } from '../../src/init/project/project.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'

afterAll(removeFolders)

type Files = Readonly<Record<string, string | Buffer>>

/** A jar with a manifest and empty files for these classes. */
function jarOf(mainClass: string, ...classes: string[]): Buffer {
  const files = Object.fromEntries(classes.map(name => [`${name.replaceAll('.', '/')}.class`, new Uint8Array()]))
  return Buffer.from(zipSync({ 'META-INF/MANIFEST.MF': Buffer.from(`Main-Class: ${mainClass}\n`), ...files }))
}

const CLIENT = 'org.apache.kafka.clients.consumer.KafkaConsumer'
const GENERATED = 'io.quarkus.runner.GeneratedMain'
const UBER_JAR = jarOf(GENERATED, GENERATED, CLIENT)
const QUARKUS: Files = {
  'build.gradle': "dependencies { implementation 'io.quarkus:quarkus-messaging-kafka' }",
  'src/main/java/demo/Copy.java': 'package demo; class Copy { @Incoming("orders") void copy(String order) {} }',
}

const GRADLE: Files = { 'build.gradle': "dependencies { implementation 'org.apache.kafka:kafka-clients:3.9.0' }" }
const INSTALLED: Files = { ...GRADLE, 'build/install/copy/lib/kafka-clients-3.9.0.jar': '' }
const LIBRARIES = '-cp build/install/copy/lib/*'
const KOTLIN = 'package demo\nfun main() = println(1)\n'
const javaMain = (name: string): Files => ({
  [`src/main/java/demo/${name}.java`]: `package demo; class ${name} { public static void main(String[] a) {} }`,
})
const script = (start: string): Files => ({
  'build/install/copy/bin/copy': `#!/bin/sh\n#   * -classpath\nCLASSPATH=$APP_HOME/lib/copy.jar\n${start}\n`,
  'build/install/copy/lib/copy.jar': jarOf('', 'demo.Launcher'),
})
const startOf = (name: string): string => `set -- \\\n    -classpath "$CLASSPATH" \\\n    ${name} \\\n    "$@"`

const FAUST = '--datadir={disk} worker --without-web'

it.each<[string, Files, string[]]>([
  ["Maven's uber-jar", { ...QUARKUS, 'target/copy-runner.jar': UBER_JAR }, ['-jar target/copy-runner.jar']],
  ["Gradle's uber-jar", { ...QUARKUS, 'build/copy-runner.jar': UBER_JAR }, ['-jar build/copy-runner.jar']],
  [
    'a jar that lacks the class of its manifest',
    { ...GRADLE, ...javaMain('Copy'), 'build/libs/copy.jar': jarOf('demo.Old', 'demo.Copy', CLIENT) },
    ['-cp build/libs/copy.jar demo.Copy'],
  ],
  [
    'a jar with two programs',
    { ...GRADLE, ...javaMain('A'), ...javaMain('B'), 'build/libs/all.jar': jarOf('demo.B', 'demo.B', CLIENT) },
    ['-cp build/libs/all.jar demo.A', '-jar build/libs/all.jar'],
  ],
  [
    'the class of a start script',
    { ...INSTALLED, ...javaMain('Copy'), ...script(startOf('demo.Launcher')) },
    [`${LIBRARIES} demo.Launcher`],
  ],
  [
    'the class of a start script with one line of arguments',
    { ...INSTALLED, ...javaMain('Copy'), ...script('eval set -- -classpath "\\"$CLASSPATH\\"" demo.Launcher "$ARGS"') },
    [`${LIBRARIES} demo.Launcher`],
  ],
  [
    'a program whose start script names no class of the build',
    { ...INSTALLED, ...javaMain('Copy'), ...script(startOf('demo.Old')) },
    [`${LIBRARIES} demo.Copy`],
  ],
  ['main.kt', { ...INSTALLED, 'src/main/kotlin/main.kt': KOTLIN }, [`${LIBRARIES} demo.MainKt`]],
  ['copy-job.kt', { ...INSTALLED, 'src/main/kotlin/copy-job.kt': KOTLIN }, [`${LIBRARIES} demo.Copy_jobKt`]],
  [
    'a file of Kotlin that names its class',
    { ...INSTALLED, 'src/main/kotlin/main.kt': `@file:JvmName("Copy")\n${KOTLIN}` },
    [`${LIBRARIES} demo.Copy`],
  ],
  [
    'the variable of a Faust application',
    { 'requirements.txt': 'faust-streaming', 'main.py': 'import faust\nworker = faust.App("a")\n' },
    [`-m faust -A main:worker ${FAUST}`],
  ],
  [
    'a Faust application whose class is imported',
    { 'requirements.txt': 'faust-streaming', 'main.py': 'from faust import App\nworker = App("a")\n' },
    [`-m faust -A main:worker ${FAUST}`],
  ],
])('starts %s', (_, files, expected) => {
  const root = emptyFolder()
  for (const [file, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), content)
  }
  const found = findCommands({ root, project: openProject(root) })
  expect(found.map(({ command }) => command.slice(1).join(' ')).toSorted()).toEqual(expected)
})
