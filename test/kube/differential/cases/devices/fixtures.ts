export const V1 = 'resource.k8s.io/v1'
export const DRIVER = 'gpu.example.com'
export const OPAQUE = { opaque: { driver: DRIVER, parameters: { mode: 'shared' } } }

/** `count` items, each made from a name of its own. */
export function many<Item>(count: number, make: (name: string) => Item): readonly Item[] {
  return Array.from({ length: count }, (_, index) => make(`n${index}`))
}

export function selector(expression: string) {
  return { cel: { expression } }
}
