/** The resource of a further virtual address has this id, followed by the address. */
export const extraVipPrefix = 'xcat-vip-';
