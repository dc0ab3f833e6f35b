/** Binary search: the number of elements that are less than `bound`. */
export function countBelow<T extends number | string>(ascending: ArrayLike<T>, bound: T): number {
  let low = 0
  let high = ascending.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (ascending[middle]! < bound) low = middle + 1
    else high = middle
  }
  return low
}
