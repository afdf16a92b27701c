import type { KubeObject } from '../../../../kube/api/objects/resource.ts'
import type { DataTableColumn } from '../../kit/data-table.tsx'
import { Age } from '../../kube/age.tsx'
import { NameLink } from './labels.tsx'

/** The columns of an object's name and namespace. */
export function nameColumns<Item>(
  objectOf: (item: Item) => KubeObject,
  width: string,
): readonly DataTableColumn<Item>[] {
  const namespaceOf = (item: Item): string => objectOf(item).metadata.namespace ?? ''
  return [
    {
      title: 'Name',
      width,
      cell: (item) => <NameLink object={objectOf(item)} />,
      sortBy: (item) => objectOf(item).metadata.name,
    },
    { title: 'Namespace', width: 'minmax(84px, 1fr)', cell: namespaceOf, sortBy: namespaceOf },
  ]
}

/** The column of an object's age. */
export function ageColumn<Item>(objectOf: (item: Item) => KubeObject): DataTableColumn<Item> {
  return {
    title: 'Age',
    width: '48px',
    cell: (item) => <Age since={objectOf(item).metadata.creationTimestamp} />,
    sortBy: (item) => -Date.parse(objectOf(item).metadata.creationTimestamp),
  }
}
