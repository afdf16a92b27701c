import type { Controller } from '../../client/runner/controller.ts'
import { authority } from './authority.ts'
import { configs } from './configs.ts'
import { podGaps, serviceGaps } from './gaps.ts'
import { edgeIdentity, identities } from './identities.ts'
import { modes, policies } from './policies.ts'
import { routeStatus } from './routes.ts'

/** The controllers of the mesh. */
export const MESH_CONTROLLERS: readonly Controller[] = [
  authority,
  identities,
  edgeIdentity,
  configs,
  policies,
  modes,
  routeStatus,
  podGaps,
  serviceGaps,
]
