// Package protogo is part of the engine: it generates Go code from protobuf files without protoc
// and protoc-gen-go. It compiles the files in this process and uses the generator of
// protoc-gen-go, in the protobuf version that this program links. For services, it adds the code
// that implements and calls them as actors.
//
//	files, err := protogo.Generate(ctx, os.DirFS("."), "example.com/shop", "shop.proto")
//
// The go_package option determines the directory of the code: in the module
// example.com/shop, the package example.com/shop/pb goes to pb/.
package protogo
