// The builders stand in @skep/objects so that its own specs, and the store's, can use them too.
export {
  aCluster,
  aNetwork,
  aNode,
  anId,
  aNodeNetwork,
  aService,
  aTask,
  aVolume,
} from '@skep/objects/testing';
