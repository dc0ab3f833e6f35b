/** What `trial init` makes of the files of a system, without a try. */
// @module-tag long
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { configText } from '../../src/init/config-text.ts'
import { NO_INPUT } from '../../src/init/given/given-input.ts'
import { openProject, projectOf } from '../../src/init/project/project.ts'
import { findSystem } from '../../src/init/system/find-system.ts'
import { givenPrograms } from '../../src/init/system/members.ts'
import { notProvided, notStarted } from '../../src/init/system/not-provided.ts'
import { systemDraft } from '../../src/init/system/system-draft.ts'
import { byInput, takingPart } from '../../src/init/system/system-start.ts'
import { GO } from './other-languages.ts'
import { CONSUMER, type Files } from './projects.ts'
import { GUARD } from '../long.ts'

const MACHINE = { canIsolate: true, canSharePorts: true, postgres: 'postgres' }
const SAGA = fileURLToPath(new URL('../../examples/saga', import.meta.url))
const ORDERS = { records: [], routes: [{ method: 'POST', path: '/orders', plans: [] }] }

const program = (name: string, dependencies = {}, code = CONSUMER): Files => ({
  [`${name}/package.json`]: JSON.stringify({ name, main: 'main.js', dependencies: { kafkajs: '2', ...dependencies } }),
  [`${name}/main.js`]: code,
})
const systemOf = (files: Files, ...flags: readonly string[]) =>
  findSystem({ project: projectOf(files), root: '/nowhere' }, '', givenPrograms(flags))
const draftOf = (files: Files, ...flags: readonly string[]) => systemDraft(systemOf(files, ...flags).programs, MACHINE)

const SHOP = {
  ...program('billing'),
  ...program('stock', { '@grpc/grpc-js': '1' }),
  'prices/server.rb': '',
  'sql/init.sql': 'CREATE TABLE bills (id int);',
  '.env': 'PARTNER_CODE=Zq81mVx0Tt5rLp92Kd7w\n',
  'compose.yaml': `
services:
  broker: { image: 'confluentinc/cp-kafka:7.7.0' }
  search: { image: 'docker.elastic.co/elasticsearch/elasticsearch:8.15.0' }
  one: { image: postgres, environment: { POSTGRES_DB: app }, volumes: ['./sql:/docker-entrypoint-initdb.d'] }
  two: { image: postgres, environment: { POSTGRES_DB: app } }
  prices: { build: ./prices }
  billing:
    build: ./billing
    ports: ['3000:3000']
    environment:
      WEB_LISTEN_PORT: 3000
      EVENTS: broker:7000
      LEDGER_HOST: one
      LEDGER_PORT: 5432
      GROUP_ID: stock
      STOCK_URL: http://stock_api:4000/v1
      PRICES_URL: http://prices:80
      PARTNER: \${PARTNER_CODE}
  stock:
    build: ./stock
    container_name: stock_api
    environment: { STORE: 'postgres://app:pw@two:6000/app', INDEX_URL: 'http://search:9200' }
`,
}

describe('a system', () => {
  it('has the programs of its compose file, and the one with the route comes first', () => {
    const { programs } = findSystem({ project: openProject(SAGA), root: SAGA }, '')
    const draft = systemDraft(takingPart(byInput(programs.toReversed(), ORDERS), ORDERS), MACHINE)
    expect(draft).toMatchObject({ name: 'orders', cwd: 'orders', env: { PORT: '{port}', DATABASE_URL: '{postgres}' } })
    expect(draft.database).toEqual({ name: 'orders', migrations: ['orders/schema.sql'] })
    expect(draft.programs!.map(({ name, database, env }) => [name, database!.migrations, env['MISTAKE']])).toEqual([
      ['shipping', ['shipping/schema.sql'], undefined],
      ['payments', ['payments/schema.sql'], 'skip-when-paid'],
    ])
  })

  it('gets the addresses of the trial by the containers that its variables name', () => {
    const draft = draftOf(SHOP)
    expect(draft.env).toMatchObject({
      WEB_LISTEN_PORT: '{port}',
      EVENTS: '{kafka.host}:{kafka.port}',
      LEDGER_HOST: '{postgres.host}',
      LEDGER_PORT: '{postgres.port}',
      GROUP_ID: 'stock',
      STOCK_URL: 'http://stock:4000/v1',
    })
    expect(draft.programs![0]!.env['STORE']).toBe('{postgres}')
    expect(configText(draft, './')).not.toContain('Zq81mVx0')
  })

  it.each(['', 'ops/'])(
    'writes no secret of the compose file in "%s", and keeps the addresses of programs',
    GUARD,
    home => {
      const up = home === '' ? '.' : '..'
      const draft = draftOf({
        ...program('billing'),
        ...program('stock'),
        [`${home}.env`]: 'CODE=Zq81mVx0Tt5rLp92Kd7w\nSTOCK=http://stock:4000/v1\nPARTNER=https://acme.example/a\n',
        [`${home}compose.yaml`]: `
services:
  billing:
    build: ${up}/billing
    environment:
      STOCK_URL: \${STOCK}
      QUERY_URL: http://stock:4000/v1?code=\${CODE}
      PATH_URL: http://stock:4000/\${CODE}
      HOOK_URL: https://hooks.example/services/Ab81mVx0Tt5rLp92Kd7z
      PARTNER_URL: \${PARTNER}
  stock: { build: ${up}/stock }
`,
      })
      const text = configText(draft, './')
      expect(text).not.toMatch(/mVx0|acme/)
      expect(text.match(/'http:\/\/stock:4000\//g)).toHaveLength(3)
      expect(draft.written.replacedIn(draft.env)).toEqual(['HOOK_URL', 'PARTNER_URL'])
    },
  )

  it('keeps databases of one name on two servers apart, and has none of its own if all share one', () => {
    const draft = draftOf(SHOP)
    expect([draft.database, draft.programs![0]!.database]).toEqual([
      { name: 'billing', migrations: ['sql/init.sql'] },
      { name: 'stock', migrations: [] },
    ])
    const shared = draftOf({ ...SHOP, 'compose.yaml': SHOP['compose.yaml'].replace('@two', '@one') })
    expect([shared.database, shared.postgres!.migrations]).toEqual([undefined, ['sql/init.sql']])
  })

  it('names what a trial does not have', () => {
    expect(notProvided(systemOf(SHOP))).toMatchObject([
      { what: 'prices', programs: ['billing'], evidence: 'PRICES_URL', isOwn: true },
      { what: 'Elasticsearch', programs: ['stock'], evidence: 'INDEX_URL' },
      { what: 'gRPC', programs: ['stock'], evidence: '@grpc/grpc-js' },
    ])
    expect(notStarted(systemOf(SHOP))).toEqual(['search', 'prices'])
  })

  it('runs the programs that the user names, with their commands', () => {
    expect(draftOf(SHOP, 'billing', "prices=ruby server.rb --name 'a b'").programs).toMatchObject([
      { name: 'prices', cwd: 'prices', command: ['ruby', 'server.rb', '--name', 'a b'] },
    ])
    for (const flags of [['nobody'], ['billing='], ['billing', 'billing']])
      expect(() => systemOf(SHOP, ...flags)).toThrow(expect.objectContaining({ code: 'usage' }))
  })

  it('is found in a monorepo, without a program that only generates load', () => {
    const load = program('load', {}, `new (require('kafkajs').Kafka)({}).producer().send({})`)
    const { programs, file } = systemOf({ ...program('billing'), ...program('stock'), ...load })
    const names = takingPart(byInput(programs, NO_INPUT), NO_INPUT).map(({ name }) => name)
    expect([file, programs.length, names.sort()]).toEqual([undefined, 3, ['billing', 'stock']])
  })
})

describe('the containers of one build context', () => {
  const python = {
    'requirements.txt': 'aiokafka',
    'app/main.py': 'import aiokafka\nfrom fastapi import FastAPI\napp = FastAPI()',
    'app/worker.py': 'import aiokafka\nif __name__ == "__main__":\n    aiokafka.AIOKafkaConsumer("orders")',
  }
  const mainsOf = (Dockerfile: string, services: string) =>
    systemOf({ ...python, Dockerfile, 'compose.yaml': `services: { ${services} }` }).programs.map(
      ({ name, found }) => `${name} ${found.main}`,
    )
  const WORKER = 'jobs: { build: ., command: python -m app.worker }'

  it.each([
    ['FROM python\nCMD ["uvicorn", "app.main:app"]', '.'],
    ['FROM python\nCMD python -m app.worker\nFROM python\nENTRYPOINT uvicorn app.main:app', '.'],
    ['FROM python AS base\nCMD uvicorn app.main:app\nFROM base', '.'],
    ['FROM python AS web\nCMD uvicorn app.main:app\nFROM web\nCMD python -m app.worker', '{ context: ., target: web }'],
  ])('start what their Dockerfile says (%#)', (dockerfile, build) => {
    expect(mainsOf(dockerfile, `api: { build: ${build} }, ${WORKER}`)).toEqual([
      'api app/main.py',
      'jobs app/worker.py',
    ])
  })

  it('are one program if their commands and variables are equal', () => {
    const two = (second: string) =>
      mainsOf('FROM python\nCMD python -m app.worker', `worker-1: { build: . }, worker-2: { build: ., ${second} }`)
    expect(two('command: python -m app.worker')).toEqual(['worker app/worker.py'])
    expect(two('environment: { ROLE: retries }')).toEqual(['worker-1 app/worker.py', 'worker-2 app/worker.py'])
  })

  it('are named if they do not run, but replicas are not', () => {
    const compose = `services: { a: &a { build: ./billing }, b: *a, seed: { build: ./billing, command: npm run seed } }`
    expect(notStarted(systemOf({ ...program('billing'), 'compose.yaml': compose }))).toEqual(['seed'])
  })
})

describe('the server of a program', () => {
  const flags = ['metrics-address', 'http-address'].map(name => `flag.String("${name}", "", "")`).join('\n')
  const files = { ...GO, 'cmd/worker/main.go': GO['cmd/worker/main.go']!.replace('hook :=', `${flags}\nhook :=`) }

  it('listens at the port of the requests, and its other servers at any port', () => {
    const { command, env } = draftOf(files, 'worker=./worker')
    const served = [...command!, ...Object.values(env)].filter(word => word.includes('{port}'))
    expect(served).toHaveLength(1)
    expect(command).toContain('--metrics-address=127.0.0.1:0')
  })

  it('keeps a flag that the user has typed', () => {
    const { command } = draftOf(files, 'worker=./worker -http-address :{port}')
    expect(command!.filter(word => word.includes('http-address'))).toEqual(['-http-address'])
  })

  it('gets that port also from a variable of its container', () => {
    const compose = `services: { billing: { build: ./billing, environment: { GRPC_BIND: ':50051', BIND: ':8080' } } }`
    expect(draftOf({ ...program('billing'), 'compose.yaml': compose }).env).toMatchObject({
      GRPC_BIND: '127.0.0.1:0',
      BIND: '127.0.0.1:{port}',
    })
  })
})

it.each(['prod.env', 'config/secrets', 'variables.conf'])('writes no value of the env file %s', GUARD, file => {
  const draft = draftOf({
    ...program('billing'),
    [file]: 'PARTNER=Blue Heron 42\n',
    'compose.yaml': `services: { billing: { build: ./billing, env_file: ${file}, environment: { CITY: Den Haag 7 } } }`,
  })
  const text = configText(draft, './')
  expect(text).toMatch(/PARTNER: .*CITY: 'Den Haag 7'/s)
  expect(text).not.toContain('Heron')
})

describe('containers with one build context', () => {
  const consumer =
    "from confluent_kafka import Consumer\nc = Consumer({})\nc.subscribe(['a'])\nwhile True:\n  c.poll()\n"
  const programsWith = (field: string, ...flags: readonly string[]) => {
    const container = (role: string, at: number) =>
      `  s${at}: { build: ./apps, environment: { ROLE: ${role} }, ${field.replace('ROLE', role)} }`
    const files = {
      'apps/requirements.txt': 'confluent-kafka',
      'apps/Dockerfile': 'FROM python\nCMD ["python", "main.py"]',
      'apps/intake/main.py': consumer,
      'apps/archive/main.py': consumer,
      'compose.yaml': ['services:', ...['intake', 'archive'].map(container)].join('\n'),
    }
    return systemOf(files, ...flags).programs.map(({ found, tie }) => tie?.length ?? found.main)
  }
  const own = ['apps/intake/main.py', 'apps/archive/main.py']

  it.each(["volumes: ['./apps/ROLE:/srv']", 'command: python ROLE/main.py'])('follow %s', field => {
    expect(programsWith(field)).toEqual(own)
  })

  it('are tied until the user gives their commands', () => {
    const whole = "volumes: ['.:/srv']"
    expect(programsWith(whole)).toEqual([2, 2])
    expect(programsWith(whole, 's0=python intake/main.py', 's1=python archive/main.py')).toEqual(own)
  })
})
