/** Orders names with a number at their end as people do: `orders-2` comes before `orders-10`. */

export function orderNames(a: string, b: string): number {
  const [nameA, numberA] = parts(a)
  const [nameB, numberB] = parts(b)
  if (nameA !== nameB) return nameA < nameB ? -1 : 1
  return numberA - numberB
}

function parts(name: string): readonly [string, number] {
  const digits = /\d{1,15}$/.exec(name)?.[0] ?? ''
  return [name.slice(0, name.length - digits.length), digits === '' ? -1 : Number(digits)]
}
