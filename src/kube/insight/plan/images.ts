// Images that no registry is known to have, by the lists in the status of Nodes. Pure.
import { listText } from '../../../base/index.ts'
import type { Node, Pod } from '../../api/generated/core.ts'
import { formatImageReference, parseImageReference } from '../../api/objects/image-reference.ts'

/** A node lists only this many of its images, so a full list proves no absence. */
const LISTED_MAX = 50

/** Why a pod would not get its images on a node. Undefined if nothing speaks against it. */
export function lackOfImage(pod: Pod, node: Node, nodes: readonly Node[]): string | undefined {
  if ((node.status.images ?? []).length >= LISTED_MAX) return undefined
  const { containers, initContainers = [] } = pod.spec
  for (const { image = '', imagePullPolicy } of [...initContainers, ...containers]) {
    const parsed = parseImageReference(image)
    if (parsed === undefined || parsed.digest || imagePullPolicy === 'Always') continue
    const tag = formatImageReference({ tag: 'latest', ...parsed })
    const namesOn = ({ status }: Node): readonly string[] | undefined =>
      status.images?.find(({ names }) => names?.includes(tag))?.names ?? undefined
    const holders = nodes.filter(namesOn)
    if (namesOn(node) || holders.length === 0) continue
    // A pull records a digest under the repository's name, and an import does not.
    const digest = `${parsed.host}/${parsed.path}@`
    const isPulled = holders.some((one) => namesOn(one)?.some((name) => name.startsWith(digest)))
    if (isPulled) continue
    const where = listText(holders.map(({ metadata }) => metadata.name))
    return `the image ${image} is only on ${where}, and was not pulled`
  }
  return undefined
}
