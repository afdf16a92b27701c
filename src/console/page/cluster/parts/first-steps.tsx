import type { VNode } from 'preact'
import { Card } from '../../kit/layout.tsx'
import { namespace } from '../../kube/scope.ts'

const STEPS = {
  'Run three pods': 'create deployment web --image nginx:1.27 --replicas 3',
  'Give them one address': 'expose deployment web --port 80',
  'Roll out another version': 'set image deployment/web nginx=nginx:1.28',
}

/** Tells the user of an empty cluster or namespace how to begin. */
export function FirstSteps(): VNode {
  const flag = ['', 'default'].includes(namespace.value) ? '' : ` -n ${namespace.value}`
  return (
    <Card title="Nothing runs here yet">
      <p class="muted">Try these in a terminal. This page shows each change as it happens.</p>
      <ol class="first-steps">
        {Object.entries(STEPS).map(([title, command]) => (
          <li key={title}>
            {title}
            <code>{`kubectl ${command}${flag}`}</code>
          </li>
        ))}
      </ol>
    </Card>
  )
}
