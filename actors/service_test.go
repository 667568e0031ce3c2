package actors_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
)

func productCommand[Req proto.Message](name string) actors.Option {
	return actors.On(actors.NewCommand[Req, *shoppb.Sales]("product", name),
		func(*actors.Tx[*shoppb.Sales], Req) (*shoppb.Sales, error) { return nil, nil })
}

func TestServeWithHandWrittenTokens(t *testing.T) {
	file := shoppb.File_shop_shop_proto
	serve := actors.Serve(file, "ProductService")
	record := productCommand[*shoppb.RecordSaleRequest]("RecordSale")
	get := actors.Read(actors.NewQuery[*shoppb.GetSalesRequest, *shoppb.Sales]("product", "GetSales"),
		func(actors.View[*shoppb.Sales], *shoppb.GetSalesRequest) (*shoppb.Sales, error) { return nil, nil })

	b := actors.Define("product", record, get, productCommand[*shoppb.Sales]("Extra"), serve)
	if s := b.Service(); s.KeyHeader != "Product-Id" || len(s.Methods) != 2 || !b.Methods()[0].Internal {
		t.Errorf("the options were not applied: %+v", s)
	}

	for want, options := range map[string][]actors.Option{
		"GetSales has no handler":          {serve, record},
		"takes shop.RecordSaleRequest":     {serve, get, productCommand[*shoppb.Sales]("RecordSale")},
		"(ringmaster.actor.query) = false": {serve, record, productCommand[*shoppb.GetSalesRequest]("GetSales")},
		`is the service of kind "cart"`:    {actors.Serve(file, "CartService"), get},
		`has no service "Product"`:         {actors.Serve(file, "Product")},
		"not in a package variable":        {actors.Serve(nil, "ProductService")},
		"a kind has one service":           {serve, serve},
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("got the panic %s", got)
				}
			}()
			actors.Define("product", options...)
		})
	}
}
