import { stepsFor } from '../../steps.ts'
import { DEPLOYMENT } from '../workloads/templates.ts'

export const configMap = stepsFor({ apiVersion: 'v1', kind: 'ConfigMap', data: { a: '1' } })
export const deployment = stepsFor(DEPLOYMENT)
