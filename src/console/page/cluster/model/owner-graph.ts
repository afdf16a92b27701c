import { oldestFirst, type KubeObject } from '../../../../kube/api/objects/resource.ts'

/** An object, or an owner that is known only by the reference to it. */
export interface OwnerGraphVertex {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly uid: string
  readonly object: KubeObject | undefined
}

/** A place in the graph's grid. Owners stand left of what they own. */
export interface OwnerGraphPosition {
  readonly column: number
  readonly row: number
}

/** A box of the graph: a vertex, or the number of those that are left out. */
export interface OwnerGraphBox extends OwnerGraphPosition {
  readonly content: OwnerGraphVertex | number
  /** The next box on the way to the graph's own object, which has none. */
  readonly from: OwnerGraphPosition | undefined
}

/** A box has at most this many neighbours in the next column. */
const FAN_OUT = 6

/** Lays out the owners of an object, and what it owns, as far as `known` has them. */
export function ownerGraph(
  object: KubeObject,
  known: readonly KubeObject[],
): readonly OwnerGraphBox[] {
  const byUid = new Map(known.map((one) => [one.metadata.uid, one]))
  const ownerships = known.flatMap((owned) =>
    (owned.metadata.ownerReferences ?? []).map(({ uid }) => ({ uid, owned })),
  )
  const byOwner = Map.groupBy(ownerships, ({ uid }) => uid)
  const ownersOf = (vertex: OwnerGraphVertex): OwnerGraphVertex[] =>
    (vertex.object?.metadata.ownerReferences ?? []).map(({ apiVersion, kind, name, uid }) => {
      return { apiVersion, kind, name, uid, object: byUid.get(uid) }
    })
  const ownedBy = ({ uid }: OwnerGraphVertex): OwnerGraphVertex[] =>
    (byOwner.get(uid) ?? [])
      .map(({ owned }) => owned)
      .sort((a, b) => rankOf(b) - rankOf(a) || oldestFirst(b, a))
      .map(vertexOf)
  // An owner that owns something itself comes first, so that idle revisions are the ones left out.
  const rankOf = ({ kind, metadata }: KubeObject): number =>
    Number(byOwner.has(metadata.uid) || kind === 'Pod')
  const root = vertexOf(object)
  const seen = new Set([root.uid])
  const boxes = [...tree(root, ownersOf, -1, seen), ...tree(root, ownedBy, 1, seen).slice(1)]
  const left = Math.min(...boxes.map(({ column }) => column))
  const shifted = ({ column, row }: OwnerGraphPosition): OwnerGraphPosition => ({
    column: column - left,
    row,
  })
  return boxes.map((box) => ({ ...box, ...shifted(box), from: box.from && shifted(box.from) }))
}

/** Each box is level with its first neighbour. `seen` ends cycles of owners. */
function tree(
  root: OwnerGraphVertex,
  neighboursOf: (vertex: OwnerGraphVertex) => readonly OwnerGraphVertex[],
  step: 1 | -1,
  seen: Set<string>,
): readonly OwnerGraphBox[] {
  const boxes: OwnerGraphBox[] = []
  let row = 0
  const visit = (
    content: OwnerGraphVertex | number,
    column: number,
    from?: OwnerGraphPosition,
  ): void => {
    const place = { column, row }
    boxes.push({ ...place, content, from })
    const all = typeof content === 'number' ? [] : neighboursOf(content)
    const next = all.filter(({ uid }) => !seen.has(uid))
    for (const { uid } of next) seen.add(uid)
    const kept = next.length > FAN_OUT ? next.slice(0, FAN_OUT - 1) : next
    for (const vertex of kept) visit(vertex, column + step, place)
    if (kept.length < next.length) visit(next.length - kept.length, column + step, place)
    if (next.length === 0) row++
  }
  visit(root, 0)
  return boxes
}

function vertexOf(object: KubeObject): OwnerGraphVertex {
  const { apiVersion, kind, metadata } = object
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid, object }
}
