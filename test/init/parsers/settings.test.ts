/** Tests that `trial init` reads files of settings and builds as the tools that own them do. */
import { describe, expect, it } from 'vitest'
import { serverValue } from '../../../src/init/command/setting-values.ts'
import { composeWarnings } from '../../../src/init/parsers/compose.ts'
import { dockerVariablesIn } from '../../../src/init/parsers/dockerfile.ts'
import { jvmBuildOf } from '../../../src/init/parsers/jvm-builds.ts'
import { JvmSettings } from '../../../src/formats/jvm-settings.ts'
import { resolved } from '../../../src/formats/placeholders.ts'
import { pythonPackageOf } from '../../../src/init/parsers/python-packages.ts'
import { documentsIn, documentsOfProject } from '../../../src/init/parsers/settings-files.ts'
import { startLinesOf } from '../../../src/init/parsers/start-lines.ts'
import { projectOf } from '../../../src/init/project/project.ts'
import { Variables } from '../../../src/init/project/variables.ts'
import type { Files } from '../projects.ts'

/** The values that count, with their placeholders filled in. */
function effective(files: Files, isQuarkus = false): Files {
  const project = projectOf(
    Object.fromEntries(Object.entries(files).map(([name, text]) => [`src/main/resources/${name}`, text])),
  )
  const all = new JvmSettings(documentsOfProject(project), '', isQuarkus).properties()
  return Object.fromEntries(all.toReversed().map(({ key, value }) => [key, resolved(value, all)]))
}

describe('Spring Boot', () => {
  it.for<readonly [string, Files, Files]>([
    [
      'the document of the active profile',
      {
        'application.yml':
          'spring.profiles.active: home\na: 1\n---\nspring.config.activate.on-profile: home\na: 2\n---\nspring.config.activate.on-profile: cloud\na: 3',
      },
      { a: '2' },
    ],
    [
      'expressions, groups and the order of profiles',
      {
        'application.properties':
          'spring.profiles.active=${MODE:x,y}\nspring.profiles.group.x=db\n#---\nspring.config.activate.on-profile=db & !(eu | us)\na=1',
        'application-x.yml': 'b: x',
        'application-y.yml': 'b: y',
        'application-z.yml': 'b: z',
      },
      { a: '1', b: 'y' },
    ],
    ['the default profile', { 'application.yml': 'a: 1', 'application-default.yml': 'a: 2' }, { a: '2' }],
    ['properties before YAML', { 'application.yml': 'a: 1', 'application.properties': 'a=2' }, { a: '2' }],
    [
      'an import',
      { 'application.yml': 'a: 1\nspring.config.import: optional:classpath:more.yml', 'more.yml': 'a: 2' },
      { a: '2' },
    ],
    [
      'escapes and continued lines',
      { 'application.properties': 'a=jdbc\\:mysql\\://db\\:3306/x\r\nb=\\\r\n   one,\\\r\n   two\r\nc 3' },
      { a: 'jdbc:mysql://db:3306/x', b: 'one,two', c: '3' },
    ],
    [
      'nested placeholders and relaxed names',
      { 'application.yml': 'app.hostName: db\na: ${X:${Y:${app.host-name}}}:5\nb: ${N:-1}\nport: ${PORT:80}' },
      { a: 'db:5', b: '-1', port: '80' },
    ],
    [
      "CR as line end, Maven's tokens, and numbers as they are written",
      { 'application.yml': '\ufeffapp:\r  version: @project.version@\r  rate: 1.10\r' },
      { 'app.rate': '1.10' },
    ],
  ])('reads %s', ([, files, expected]) => {
    expect(effective(files)).toMatchObject(expected)
  })

  it('refuses a tab with file and line', () => {
    expect(() => effective({ 'application.yml': 'app:\n\ttopic: a' })).toThrow('application.yml:2')
  })
})

it("reads the keys of Quarkus's profile for a packaged program", () => {
  const files = {
    'application.properties': '%prod.a=2\na=1\n%dev.b=2\nb=1\n%test,prod.c=2',
    'application.yml': '"%prod":\n  d: 2',
  }
  expect(effective(files, true)).toEqual({ a: '2', b: '1', c: '2', d: '2' })
})

it.for<readonly [string, string]>([
  ['config.toml', '[kafka]\nbrokers = [\n  "a:1", # first\n  "b:2",\n]\n[db]\nhost = \'x\''],
  ['config.ini', '[kafka]\n; comment\nbrokers = a:1,b:2\n[db]\nhost:\n  x'],
  ['config.json', '{ "kafka": { "brokers": ["a:1", "b:2"] }, "db": { "host": "x" } }'],
])('keeps the sections of %s', ([file, text]) => {
  expect(documentsIn(file, text).flat()).toEqual([
    { file, key: 'kafka.brokers', value: 'a:1,b:2' },
    { file, key: 'db.host', value: 'x' },
  ])
})

describe('variables', () => {
  const valuesIn = (files: Files, folder = ''): Files => {
    const variables = new Variables(projectOf(files), folder)
    return Object.fromEntries(variables.names.map(name => [name, variables.values(name)[0]!.value]))
  }

  it('come from a compose file in any style of YAML, and from the own container first', () => {
    const compose = `x-common: &common { REGION: eu }
services:
    mail:
        environment: { TOPIC: mails }
    worker:
        build: ./billing
        environment:
            <<: *common
            TOPIC: >-
                bills
            SIZE: &size 25
            LIMIT: *size`
    expect(valuesIn({ 'compose.yml': compose }, 'billing')).toEqual({
      REGION: 'eu',
      TOPIC: 'bills',
      SIZE: '25',
      LIMIT: '25',
    })
  })

  it('come from `.env` with its quotes, lines and references', () => {
    const env = 'A=1\nexport A=2 # later\nKEY="x\nB=y"\nPASS=a$b$$c\nRAW=\'${A}\'\nURL=h:${A}/${NONE:-d}\nTICK=`t`'
    expect(valuesIn({ '.env': env })).toEqual({
      A: '2',
      KEY: 'x\nB=y',
      PASS: 'a$b$$c',
      RAW: '2',
      URL: 'h:2/d',
      TICK: 't',
    })
  })

  it('are private if a private one is filled in, or an env file of a container has them', () => {
    const compose = 'services: { a: { env_file: conf/a.list, environment: { URL: "h/${KEY}", OPEN: b } } }'
    const { all } = new Variables(projectOf({ '.env': 'KEY=k', 'conf/a.list': 'OTHER=o', 'compose.yml': compose }), '')
    expect(all.filter(({ isPrivate }) => isPrivate).map(({ name }) => name)).toEqual(['KEY', 'OTHER', 'URL'])
  })

  it('do without a compose file that Compose refuses, and say why', () => {
    const project = projectOf({ 'compose.yml': 'services:\n\ta: 1', '.env': 'A=1' })
    expect(new Variables(project, '').names).toEqual(['A'])
    expect(composeWarnings(project, '')).toEqual([expect.stringContaining('compose.yml:2')])
  })

  it('come from a Dockerfile for Windows, which continues a line with a backtick', () => {
    const text = '# escape=`\r\nFROM a\r\nENV A=1 `\r\n  B=2\r\n'
    expect(dockerVariablesIn('Dockerfile', text).map(({ name, value }) => `${name}=${value}`)).toEqual(['A=1', 'B=2'])
  })

  it('come from ENV in both forms', () => {
    const text = 'ARG V=3\nENV A=1 \\\n# why\n  B="x y" C=$V\nRUN <<EOF\nENV NO=1\nEOF\nenv D the rest'
    expect(dockerVariablesIn('Dockerfile', text).map(({ name, value }) => `${name}=${value}`)).toEqual([
      'A=1',
      'B=x y',
      'C=3',
      'D=the rest',
    ])
  })
})

it('finds commands that span lines', () => {
  const project = projectOf({
    Dockerfile: 'CMD ["node", \\\n  "a.js"]',
    'compose.yml': 'services:\n  b:\n    command:\n      - node\n      - b.js',
  })
  expect(startLinesOf(project).map(({ command }) => command)).toEqual(['node a.js', 'node b.js'])
})

it('keeps the schema of a JDBC URL, and no login', () => {
  const url = 'jdbc:postgresql://db/a?user=b&currentSchema=bills&password=c'
  const setting = { name: 'LEDGER_URL', file: '', fallback: url }
  expect(serverValue(setting, url, { databases: ['postgres'], names: [], takesList: true })).toBe(
    '{postgres.jdbc}&currentSchema=bills',
  )
})

describe('builds', () => {
  const dependency = (name: string, rest = '') =>
    `<dependency><groupId>g</groupId><artifactId>${name}</artifactId>${rest}</dependency>`

  it('of Maven use nothing that is for tests, only managed, excluded or in a comment', () => {
    const pom = `<project><properties><java.version>1.8</java.version></properties>
      <dependencyManagement><dependencies>${dependency('managed')}</dependencies></dependencyManagement>
      <dependencies><!-- ${dependency('old')} -->${dependency('h2', '<scope>test</scope>')}
      ${dependency('used', '<exclusions><exclusion><artifactId>no</artifactId></exclusion></exclusions>')}</dependencies></project>`
    expect(jvmBuildOf(projectOf({ 'pom.xml': pom }), 'pom.xml')).toMatchObject({ uses: ['g:used'], javaVersion: '8' })
  })

  it('of Gradle use what their version catalog names', () => {
    const project = projectOf({
      'build.gradle.kts':
        'kotlin { jvmToolchain(17) }\n// mysql\nimplementation(libs.db.driver)\ntestImplementation("h2")',
      'gradle/libs.versions.toml':
        '[libraries]\ndb-driver = { module = "org.postgresql:postgresql" }\nother = "x:mongodb:1"',
    })
    const { uses, javaVersion } = jvmBuildOf(project, 'build.gradle.kts')
    expect([uses.join().match(/mysql|h2|mongodb|org.postgresql/g), javaVersion]).toEqual([['org.postgresql'], '17'])
  })

  it('of Python have their scripts, and no dependencies for development', () => {
    const text =
      '[project]\ndependencies = ["a"]\n[project.scripts]\nw = "shop.worker:main"\n[dependency-groups]\ndev = ["b"]'
    expect(pythonPackageOf(projectOf({ 'pyproject.toml': text }), 'pyproject.toml')).toEqual({
      dependencies: ['project.dependencies a'],
      scripts: ['shop.worker:main'],
    })
  })
})
