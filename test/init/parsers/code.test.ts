/** Tests what `trial init` takes from the syntax of source code and SQL. */
import { describe, expect, it } from 'vitest'
import { dataTypesOf } from '../../../src/init/command/data-types.ts'
import { fieldUsesIn } from '../../../src/init/command/field-uses.ts'
import type { Language } from '../../../src/init/command/found-command.ts'
import { decodedTypes, readHeaders } from '../../../src/init/command/record-types.ts'
import { settingsIn } from '../../../src/init/command/source-settings.ts'
import { topicsOf } from '../../../src/init/command/subscribed-topics.ts'
import { definitionsOf } from '../../../src/init/project/find-migrations.ts'
import { ProgramCode } from '../../../src/init/parsers/code/program-code.ts'
import { columnsIn } from '../../../src/init/parsers/sql.ts'
import { projectOf } from '../../../src/init/project/project.ts'
import { assignmentsOf, conditionsOf } from '../../../src/init/records/sql.ts'
import { Sources } from '../../../src/init/project/sources.ts'
import { LONG } from '../../long.ts'

const programOf = (file: string, text: string) => new ProgramCode(projectOf({ [file]: text }), [file])

const KOTLIN = `package trips
import a.b.*
enum class Kind(val code: String) { BUS("b") { fun f() = 1 }, TRAM("t"); fun g() {} }
data class Stop<T : Any>(
  @field:JsonProperty("lat") val latitude: Double = 0.0, // where
  val lon: Double?,
) : Base(), Other {
  val label: String get() = "at \${format("x")}"
  companion object { const val TOPIC = "stops" }
}
@Component class Listener(private val mapper: ObjectMapper) {
  @KafkaListener(topics = [Stop.TOPIC, "\\\${more:halts}"])
  suspend fun on(@Header("tenant") tenant: String, text: String) {
    val size = System.getenv("SIZE") ?: "5"
    items.filter { it.a < 3 }.forEach { save(mapper.readValue(text, Stop::class.java)) }
  }
}`

it.for<readonly [string, string]>([
  ['Stop.java', 'class Stop { static int n; double lat, lon; void f() { int x; } }'],
  ['Stop.java', 'record Stop<T>(@JsonProperty(value = "lat", required = true) double a, Map<T, List<T>> lon) {}'],
  [
    'stop.go',
    'package a\ntype (\n Stop[T any] struct {\n lat int\n A T `json:"lat"`\n B T `db:"b" json:"lon,omitempty"` }\n)',
  ],
  [
    'stop.py',
    'class Stop(BaseModel):\n  class Config:\n    a: int\n  lat: float\n  @validator("lat")\n  def f(cls, v): pass\n  lon: float',
  ],
  ['stop.ts', 'export type Stop<T> = { readonly lat: number; f(): void\n lon?: { deep: T } }'],
  ['Stop.kt', KOTLIN],
])('finds all fields in %s (%#)', ([file, text]) => {
  const stop = dataTypesOf(programOf(file, text), false).find(({ name }) => name === 'Stop')
  expect(stop?.fields?.map(({ name }) => name)).toEqual(['lat', 'lon'])
})

it('finds several names of one type in Go', () => {
  const [stop] = dataTypesOf(programOf('a.go', 'package a\ntype Stop struct { Lat, Lon float64 }'), false)
  expect(stop!.fields!.map(({ name, type }) => `${name} ${type.name}`)).toEqual(['Lat float64', 'Lon float64'])
})

it('reads the listener, the header and the enum of Kotlin', () => {
  const code = programOf('Stop.kt', KOTLIN)
  expect(code.calls.flatMap(call => topicsOf(code, call, []))).toEqual(['stops', 'halts'])
  expect([decodedTypes(code, [], 'halts').surest.at(-1), readHeaders(code)]).toEqual(['Stop', ['tenant']])
  expect(dataTypesOf(code, false)[0]!.constants).toEqual(['BUS', 'TRAM'])
})

it.for<readonly [string, string]>([
  [
    'A.java',
    'class A { static final String N = "SI" + "ZE"; String s = Optional.ofNullable(System.getenv(N)).orElse("5"); }',
  ],
  ['A.java', 'class A { String s = System.getenv().getOrDefault("SIZE", "5"); /* System.getenv("NO") */ }'],
  ['a.py', 'size = int(os.environ.get(\n  "SIZE",  # why\n  5,\n))\nprint("os.getenv(\'NO\')")'],
  ['a.py', 'class S(BaseSettings):\n  class Config:\n    env_prefix = "si"\n  ze: Annotated[int, Field(gt=0)] = 5'],
  [
    'a.go',
    'package a\ntype C struct { I I `envPrefix:"S"` }\ntype I struct { J struct { N int `env:"ZE" envDefault:"5"` } `envPrefix:"I"` }',
  ],
  ['a.ts', 'const { SIZE: size = 5 } = process.env'],
  ['A.kt', KOTLIN],
])('finds a variable with its fallback in %s (%#)', ([file, text]) => {
  expect(settingsIn(programOf(file, text))).toMatchObject([{ name: 'SIZE', fallback: '5' }])
})

it.for<readonly [string, Language, string]>([
  [
    'a.py',
    'python',
    'def load(m):\n  return json.loads(m.value())\nride = load(x)\nsave([float(s["km"]) for s in ride.get("legs", [])])',
  ],
  [
    'a.py',
    'python',
    'def on_ride(ride):\n  for leg in ride["legs"]:\n    total += leg["km"] * 2\n  ride["seen"] = 1\nstream.apply(on_ride)',
  ],
  [
    'a.ts',
    'node',
    'const f = ({ legs }) => { for (const { km } of legs) g(km * 2) }\nf(JSON.parse(m.value.toString()) as any)',
  ],
  [
    'a.go',
    'go',
    'package a\nfunc f() { json.Unmarshal(m.Value, &r)\n for _, l := range r["legs"].([]any) { g(l.(map[string]any)["km"].(float64)) } }',
  ],
  ['A.java', 'jvm', 'class A { void f() { for (var l : m.readTree(s).get("legs")) g(l.path("km").asInt()); } }'],
])('follows a record with any name in %s (%#)', ([file, language, text]) => {
  const uses = [...fieldUsesIn(programOf(file, text), language)].filter(
    ([path]) => path.split('\t').length > 3 || !path.includes('legs'),
  )
  expect(uses).toEqual([['value\tlegs\t0\tkm', 'number']])
})

it('takes no string for a comment, and no comment for an import', () => {
  const text = "// import 'a'\nconst u = /\\/\\//, s = \"from 'b'\"; export * from 'c'; require('d')"
  const project = projectOf({ 'é.js': `'é😀';${text}`, 'flow.js': "import a from 'e'; opaque type A = 1" })
  expect(new ProgramCode(project, ['é.js']).strings).toEqual(['é😀', String.raw`\/\/`, "from 'b'", 'c', 'd'])
  expect(new ProgramCode(project, ['flow.js']).strings).toEqual(['e'])
  expect(['é.js', 'flow.js'].map(file => new Sources(project).importsOf(file))).toEqual([['c', 'd'], ['e']])
})

it.for(['java', 'kt', 'go', 'py', 'ts'])('ends on code in %s that is cut off anywhere', LONG, ending => {
  for (let end = 0; end < KOTLIN.length; end += 23)
    expect(settingsIn(programOf(`a.${ending}`, KOTLIN.slice(0, end))).length).toBeLessThan(2)
})

describe('SQL', () => {
  it('has values after comments and within WITH', () => {
    const sql = "/* into x (y) */ WITH n AS (INSERT INTO fares (a, b) VALUES (-1.5, $t$it's$t$) RETURNING a) SELECT 1"
    expect(assignmentsOf(sql).map(({ table, column, value }) => `${table}.${column}=${value}`)).toEqual([
      'fares.a=-1.5',
      "fares.b=it's",
    ])
  })

  it.for([
    '\\connect shop\nCREATE TABLE a (b int);',
    "# it's for MySQL\nCREATE TABLE a (b int);",
    'DO $$ BEGIN CREATE UNLOGGED TABLE a (b int); END $$; -- CREATE TABLE c (d int)',
  ])('has the table of the script %j', script => {
    expect(columnsIn(script).map(({ name }) => name)).toEqual(['b'])
  })

  it('has no condition in a string or a comment', () => {
    expect(conditionsOf("UPDATE a SET b = 'where c = 1' -- where d = 2\nWHERE lower(e) = 'f'")).toEqual([
      { table: 'a', column: 'e', value: 'f' },
    ])
  })

  it('is found in joined strings and in prose, without its comments', () => {
    const project = projectOf({
      'A.java':
        'class A { String s = "CREATE TABLE a (b numeric(5,2) DEFAULT 1.5, " + "c varchar(8) DEFAULT \'--)\')"; }',
      'README.md': "Run it's SQL:\n\n    create table d (\n e int -- don't\n);\n\nThat's all (really).",
    })
    const [ofJava, ofProse] = project.files.map(file => definitionsOf(project, file))
    expect(ofProse).toEqual(['create table d ( e int )'])
    expect(ofJava).toEqual(["CREATE TABLE a (b numeric(5, 2) DEFAULT 1.5, c varchar(8) DEFAULT '--)')"])
    expect(columnsIn(ofJava![0]!)[1]).toEqual({ name: 'c', type: 'varchar', width: 8 })
  })
})
