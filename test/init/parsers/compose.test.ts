/** Tests that `trial init` reads compose files as Docker Compose does. */
import { describe, expect, it } from 'vitest'
import { composeServicesOf, withOverride } from '../../../src/init/parsers/compose.ts'
import { projectOf } from '../../../src/init/project/project.ts'

const project = projectOf({
  'deploy/.env': 'PORT=8081',
  'deploy/compose.yml': `services:
    orders:
        build: ../orders/
        working_dir: /app
        command: sh -c 'node main.js --name "a b"'
        ports: ["127.0.0.1:\${PORT}:80", "9000-9001:7000-7001", "53:53/udp", { target: 443, published: "8443" }]
        expose: [5005]
        depends_on: { db: { condition: service_healthy } }
    db: { image: postgres, environment: { POSTGRES_DB: "\${UNSET}x" } }
`,
  'deploy/compose.override.yml':
    'services:\r  orders:\r    build: { dockerfile: dev.Dockerfile }\r    depends_on: [kafka]\r',
})

describe('a service of a compose file', () => {
  it('has its build, command, ports and dependencies from all files', () => {
    const [orders, db] = composeServicesOf(project, withOverride(project, 'deploy/compose.yml'))
    expect(orders).toMatchObject({
      build: { context: 'orders', dockerfile: 'orders/dev.Dockerfile' },
      workingDir: '/app',
      words: { entrypoint: undefined, command: ['sh', '-c', 'node main.js --name "a b"'] },
      dependsOn: ['db', 'kafka'],
    })
    expect(orders!.ports.map(({ published, target }) => [published, target])).toEqual([
      [8081, 80],
      [9000, 7000],
      [9001, 7001],
      [8443, 443],
      [undefined, 5005],
    ])
    expect([db!.build, db!.variables.get('POSTGRES_DB')!.text()]).toEqual([undefined, 'x'])
  })
})
