// Package checkout is an order saga as a workflow: reserve the goods, charge the customer, ship.
// After a failure, a cancellation or the deadline, it refunds the payment and releases the goods.
package checkout
