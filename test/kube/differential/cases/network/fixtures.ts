import { LABELS } from '../workloads/templates.ts'

export const HTTP = { name: 'http', port: 80 }
export const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  spec: { selector: LABELS, ports: [HTTP] },
}

/** What a load balancer's controller may report for a Service or an Ingress, by case title. */
export const BALANCERS = {
  'reports an address': { ip: '203.0.113.1' },
  'reports a host name': { hostname: 'lb.example.com' },
  'reports a malformed address': { ip: 'pending' },
  'reports an address as its host name': { hostname: '203.0.113.1' },
  'reports a host name in upper case': { hostname: 'LB.example.com' },
  'reports its ports': { ip: '203.0.113.1', ports: [{ port: 80, protocol: 'TCP' }] },
}
