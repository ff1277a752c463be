export { NftPacketFilter } from './nft-packet-filter.ts';
export { renderReplacement } from './transaction-text.ts';
