/** Tests that scripts, documents and manifests are read by their grammars. */
import { describe, expect, it } from 'vitest'
import { definitionsOf } from '../../../src/init/project/find-migrations.ts'
import { syncsEverySecond } from '../../../src/init/project/find-stores.ts'
import { goModuleIn } from '../../../src/init/parsers/go-module.ts'
import { pythonPackageOf } from '../../../src/init/parsers/python-packages.ts'
import { shellCommandsIn } from '../../../src/init/parsers/shell.ts'
import { definedNamesIn } from '../../../src/init/parsers/sql.ts'
import { projectOf } from '../../../src/init/project/project.ts'
import { hintsOf } from '../../../src/init/records/hints.ts'
import { checksOf } from '../../../src/init/records/tables.ts'
import { expandedCommands, startedFile } from '../../../src/init/project/start-command.ts'
import { pathAliases } from '../../../src/init/project/typescript-project.ts'
import { CONSUMER, type Files, serviceOf } from '../projects.ts'

describe('a shell script', () => {
  it.for<readonly [string, readonly (readonly string[])[]]>([
    ['a 1 && b "x; y" | c # d', [['a', '1'], ['b', 'x; y'], ['c']]],
    ['a \\\n  b#c 2>&1 >log\n(d)', [['a', 'b#c'], ['d']]],
    ['A=$(cat f | tr a b) c ${D:-e f}', [['A=$(cat f | tr a b)', 'c', '${D:-e f}']]],
    ["a 'open", [['a', 'open']]],
    ['a <<END', [['a']]],
  ])('%j has the commands %j', ([script, commands]) => {
    expect(shellCommandsIn(script).map(({ words }) => words)).toEqual(commands)
  })

  it('gives a here-document to its command', () => {
    expect(shellCommandsIn("psql <<-'SQL' | tee\n\tit's; one\n\tSQL\ncat <<< two")).toEqual([
      { words: ['psql'], inputs: ["\tit's; one\n"] },
      { words: ['tee'], inputs: [] },
      { words: ['cat'], inputs: ['two'] },
    ])
  })

  it('starts a file with its quoted arguments, and without redirections', () => {
    expect(startedFile(`node main.js --topics 'a|b' "it's" > log 2>&1`)).toMatchObject({
      path: 'main.js',
      args: ['--topics', 'a|b', "it's"],
    })
  })

  it.for([
    'sh -c "npm run migrate && node main.js"',
    "./wait.sh kafka:9092 -- /bin/bash -ec 'sleep 5; node main.js' name",
  ])('starts the file in the script of %s', line => {
    expect(startedFile(line)).toMatchObject({ path: 'main.js', args: [] })
  })

  it('has the scripts of the package that it calls', () => {
    const scripts = { orm: 'tsc && typeorm', loop: 'npm run loop' }
    expect(expandedCommands('npm run -s orm -- up', scripts)).toEqual([['tsc'], ['typeorm', 'up']])
    expect(expandedCommands('npm run loop', scripts)).toEqual([['npm', 'run', 'loop']])
  })
})

it.for<readonly [string, string, readonly string[]]>([
  ['a.md', 'We create table rows (one for each order).', []],
  ['a.md', '> ```sql\n> create table a (\n> id int)\n> ```', ['create table a ( id int)']],
  [
    'a.md',
    '1. Run\n\n       create table a (id int)\n\nor `create table b (id int)`',
    ['create table a (id int)', 'create table b (id int)'],
  ],
  ['a.md', '```sh\npsql -c "create table \\"A\\" (id int)"\n```', ['create table "A" (id int)']],
  ['a.md', '```bash\nshop=# create table a (id int);\n```', ['create table a (id int)']],
  ['a.sh', '# create table a (id int)\npsql <<SQL\ncreate table b (id int);\nSQL', ['create table b (id int)']],
  ['a.sh', 'SQL=$(cat <<END\ncreate table a (id int);\nEND\n)', ['create table a (id int)']],
])('finds the tables in %s: %j', ([file, text, statements]) => {
  expect(definitionsOf(projectOf({ [file]: text }), file)).toEqual(statements)
})

it.for<readonly [string, string]>([
  ['a.md', `Once plan: 'old'.\n\n    curl http://a.test -d '{"plan": "gold", ...}'`],
  ['a.md', '```json\n{\n  // "plan": "old"\n  "plan":\n    "gold"\n```'],
  [
    'a.http',
    '# plan: "old"\nPOST /a\nplan: "header"\n\n{"plan": "gold", "id": {{id}}}\n\n> {% f({plan: "x"}) %}\n###\nGET /b',
  ],
  ['a.js', String.raw`exec("send '{\"plan\": \"gold\"}'")`],
])('takes hints from the examples in %s: %j', ([file, text]) => {
  expect(hintsOf(projectOf({ [file]: text }))('plan')).toMatchObject({ type: 'string', samples: ['gold'] })
})

it('takes no URL with a login as a hint', () => {
  const text = 'url: postgres://shop:hunter2@db/a\nhook:\n  url: https://a.test/@b'
  expect(hintsOf(projectOf({ 'values.yml': text }))('url').samples).toEqual(['https://a.test/@b'])
})

it('reads the module and the requirements of go.mod', () => {
  const text = `// module old
    module ( // the name
      "example.com/a"
    )
    require example.com/b v1.0.0 // not indirect
    require (
      // example.com/old v1.0.0
      example.com/c v1.0.0 //indirect
    )
    replace example.com/d => ../d`
  expect(goModuleIn(text)).toEqual({
    path: 'example.com/a',
    requires: [
      { path: 'example.com/b', isIndirect: false },
      { path: 'example.com/c', isIndirect: true },
    ],
  })
})

it('reads requirements as pip does', () => {
  const text =
    '-i https://mysql.test\n# redis\npika==1 \\\n  --hash=sha256:0 # amqp\n-e git+https://a.test/b#egg=psycopg'
  expect(pythonPackageOf(projectOf({ 'a.txt': text }), 'a.txt').dependencies).toEqual([
    'pika==1',
    'git+https://a.test/b#egg=psycopg',
  ])
})

it.for<readonly [Files, boolean]>([
  [{ 'redis.conf': 'APPENDFSYNC "everysec"' }, true],
  [{ 'redis.conf': '# appendfsync everysec' }, false],
  [{ 'redis.conf': 'appendfsync everysec\nappendfsync always' }, false],
  [{ Procfile: 'redis: redis-server --save "" --appendfsync everysec' }, true],
  [{ Procfile: 'redis: sh -c "redis-server --appendfsync everysec"' }, true],
  [{ Procfile: 'redis: redis-server # --appendfsync everysec' }, false],
])('takes from %j that Redis syncs every second: %s', ([files, expected]) => {
  expect(syncsEverySecond(serviceOf({ 'index.js': CONSUMER, ...files }))).toBe(expected)
})

it('reads a tsconfig.json with comments and last commas, and leaves its strings as they are', () => {
  const text = '{ // a\n "compilerOptions": { "paths": { "@/*": ["a,]/*", /* b */ ], }, }, }'
  expect(pathAliases(projectOf({ 'tsconfig.json': text }), '')('@/x')).toEqual(['a,]/x'])
})

it('finds no name of a table in a comment or a row', () => {
  const names = definedNamesIn(`-- old\ncreate table "Bills" (id int); insert into fines values ('tax')`)
  expect(['old', 'bills', 'fines', 'tax'].filter(name => names.includes(name))).toEqual(['bills'])
})

it.for<readonly [string, object]>([
  ['CHECK (((n > 0) AND (n <= 5) AND (n <> 3)))', { min: 1, max: 5, listed: [] }],
  ["CHECK ((n >= ('-2'::integer)::numeric))", { min: -2, listed: [] }],
  [
    "CHECK (((s)::text = ANY ((ARRAY['it''s'::character varying, 'a > 1'::character varying])::text[])))",
    { listed: ["it's", 'a > 1'] },
  ],
  ["CHECK (((s ~* '^a'::text) AND (s <> ''::text)))", { listed: [], pattern: '^a' }],
  ["CHECK (((s !~~ '% %'::text) AND (s ~~* 'a%'::text) AND ((d -> 0) IS NOT NULL)))", { listed: [] }],
])('reads %s', ([text, expected]) => {
  const { limit, ...others } = checksOf([text])
  expect({ min: limit('>'), max: limit('<'), ...others }).toEqual(expected)
})
