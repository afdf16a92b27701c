import type { VNode } from 'preact'
import { Namespace } from '../../../kube/api/generated/core.ts'
import { namespace } from './scope.ts'
import { useObjects } from './use-objects.ts'

/** Chooses the namespace of all views. A user that may not list namespaces types its name. */
export function NamespacePicker(): VNode {
  const namespaces = useObjects(Namespace)
  const choose = ({ currentTarget }: { currentTarget: { value: string } }): void => {
    namespace.value = currentTarget.value.trim()
  }
  const shared = { 'aria-label': 'Namespace', value: namespace.value, onChange: choose }
  if (namespaces.state === 'failed') return <input placeholder="All namespaces" {...shared} />
  const items = namespaces.state === 'ready' ? namespaces.value.items : []
  const names = new Set(['', ...items.map(({ metadata }) => metadata.name), namespace.value])
  return (
    <select {...shared}>
      {[...names].map((name) => (
        <option key={name} value={name}>
          {name || 'All namespaces'}
        </option>
      ))}
    </select>
  )
}
