import type { Controller } from '../../client/runner/controller.ts'
import { gatewayClasses } from './gateways/class-controller.ts'
import { gateways } from './gateways/gateway-controller.ts'
import { tlsPolicies } from './gateways/policy-controller.ts'
import { grpcRoutes, httpRoutes, tlsRoutes } from './gateways/route-controller.ts'
import { ingresses } from './ingresses/controller.ts'

/** The controllers of the add-on. */
export const CONTROLLERS: readonly Controller[] = [
  ingresses,
  gatewayClasses,
  gateways,
  httpRoutes,
  grpcRoutes,
  tlsRoutes,
  tlsPolicies,
]
