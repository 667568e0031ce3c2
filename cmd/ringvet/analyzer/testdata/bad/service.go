package bad

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
)

type product struct{ sales int }

func (p *product) RecordSale(*actors.Tx[*shoppb.Sales], *shoppb.RecordSaleRequest) (*shoppb.Sales, error) {
	p.sales++ // want `a change of p in a turn`
	return nil, nil
}

func (*product) GetSales(v actors.View[*shoppb.Sales], _ *shoppb.GetSalesRequest) (*shoppb.Sales, error) {
	return v.State, nil
}

var _ = shoppb.DefineProduct(&product{})
